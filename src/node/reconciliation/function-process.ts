/**
 * The child process in which a node loads the module of its reconcile function, and calls that function once.
 */

import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { findFunction } from '../../consortium/manifest/find-function.js';
import type { FunctionTerms } from '../../consortium/manifest/parameters.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { schemaCodec } from '../../data/schema/schema.js';
import { isError } from '../../errors/error.js';
import { openBaseStore } from '../../host/storage/base-store.js';
import {
  type CallResult,
  callFunction,
  type FunctionCall,
} from '../../protocol/model/outcome/function-call.js';
import { ignoreUserSignals } from '../../system/signals.js';
import { connectToParent, startWatchdog } from '../../system/subprocess.js';

/** The parent's request. Without `task`, the child only checks that the module has the function. */
export interface FunctionRequest {
  readonly module: string;
  readonly terms: FunctionTerms;
  readonly task?: {
    readonly call: FunctionCall;
    /** The encoded schema. */
    readonly schema: Uint8Array;
    readonly isPrivate: boolean;
    /** The path of the store of bases, and the root of the sealed base in it. */
    readonly bases: string;
    readonly root: Uint8Array;
  };
}

async function answer({ module, terms, task }: FunctionRequest): Promise<CallResult> {
  const found = findFunction((await import(pathToFileURL(module).href)).default, terms);
  if (!task) return { answer: new Uint8Array(0), errors: [] };
  const format = { schema: decode(schemaCodec, task.schema), oprf: task.isPrivate ? {} : null };
  const base = openBaseStore(task.bases, format, { readOnly: true }).get(task.root);
  if (!base) return { answer: 'no-data', errors: [] };
  return callFunction(found, task.call, base, new AbortController().signal);
}

/** Turns anything that was thrown into an error that can be sent to the parent. */
const sendable = (error: unknown): Error =>
  Object.assign(new Error(isError(error) ? error.message : inspect(error)), {
    stack: inspect(error),
  });

ignoreUserSignals();
const parent = connectToParent<CallResult>();
const request = await parent.next<FunctionRequest>();
await startWatchdog();
const result = await answer(request).catch((error): CallResult => ({ answer: 'error', errors: [error] }));
parent.reply({ answer: result.answer, errors: result.errors.slice(0, 100).map(sendable) });
