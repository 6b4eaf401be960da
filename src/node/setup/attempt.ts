/**
 * The memory of a program's attempts at a change of manifest, which keeps a repeated call from changing anything twice. It
 * consists of two files for each attempt in `successors/attempts`, which backups include. Neither is ever rewritten.
 *
 * - `NAME.json` names the manifest under which the attempt began. It holds no options, because the next manifest shows
 *   whether a call's change was made.
 * - `NAME.consent.json` says that the attempt has used up its one consent. From then on, the attempt counts as withdrawn
 *   whenever that consent is absent, whoever has deleted it. A withdrawal that comes earlier writes this file itself.
 */

import { dirname, join } from 'node:path';
import * as v from 'valibot';
import { integerIn } from '../../consortium/manifest/document-shapes.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError, unlessRefused } from '../../crypto/encoding/error.js';
import { configurationsUpTo } from '../../protocol/seal/reconfiguration-document.js';
import { asOutput } from '../../system/errors.js';
import { existsSync, rmSync } from '../../system/files.js';
import { pathsIn } from '../../system/input.js';
import { jsonText, readJsonAs } from '../../system/json-file.js';
import {
  createFiles,
  makeDirectory,
  PUBLIC_FILE,
  SECRET_FOLDER,
  syncDirectory,
} from '../../system/output.js';
import type { readNode } from '../jobs/read-node.js';
import {
  type ConsortiumConfiguration,
  consentFile,
  latestConfiguration,
} from '../service/reconfiguration.js';
import type { Courier } from './courier.js';
import { wordingOf } from './wording.js';

/** The reasons why a change does not begin, or ends without coming into force. */
export type ChangeError =
  /** The bank consents to another change, which has not come into force yet. */
  | { readonly code: 'CHANGE_PENDING' }
  /** The bank has withdrawn from the change, before or after it consented. */
  | { readonly code: 'CHANGE_WITHDRAWN' }
  /** Since the attempt began, a manifest has come into force that is not the result of this call's options. */
  | { readonly code: 'CHANGE_SUPERSEDED' };

/** Returns the error for a change that has ended, with the remedy for an operator or for a program. */
export function changeError(code: ChangeError['code'], caller: Parameters<typeof wordingOf>[0]) {
  const { consentAgain, changeAgain } = wordingOf(caller);
  const messages = {
    CHANGE_PENDING: [
      'this bank consents to another change.',
      'Repeat that attempt until it is in force, or call withdrawConsent.',
      'Then repeat this call',
    ].join(' '),
    CHANGE_WITHDRAWN: `this bank has withdrawn from the change. To consent after all, ${consentAgain}`,
    CHANGE_SUPERSEDED: `a manifest has come into force since this attempt began, from another attempt or from other options. If you still want this change, all banks must make it again, ${changeAgain}`,
  };
  return new ConcordatError<ChangeError>({ code }, messages[code]);
}

type MemberNode = Awaited<ReturnType<typeof readNode>>;

/** The first epoch of the manifest under which an attempt began, and whether that one had made the change already. */
const recordShape = v.object({ epoch: integerIn(0), wasMade: v.boolean() });
/** The id of the manifest to which a file consents. An early withdrawal has none. */
const consentShape = v.object({ consortiumId: v.optional(v.string()) });

const attemptsFolder = ({ config }: MemberNode): string => join(config.successors, 'attempts');
const usedConsentFile = (record: string): string => record.replace(/json$/, 'consent.json');
const consentIn = (file: string) => unlessRefused(() => readJsonAs(consentShape, file))?.consortiumId;

/** One attempt at a change, at one bank. Its methods throw `InputOutputError`. */
export class ChangeAttempt {
  readonly record: v.InferOutput<typeof recordShape>;
  readonly #usedConsent: string;

  /**
   * Continues an attempt, or begins it under the manifest in force.
   * @param begin is called for a new attempt, and returns whether that manifest has made the change already, and so is its result
   * @throws `CHANGE_PENDING`, because a standing consent would replace that result, or keep the attempt from giving its own
   */
  constructor(
    private readonly node: MemberNode,
    private readonly caller: { readonly courier: Pick<Courier, 'attempt'> },
    begin: () => boolean,
  ) {
    const record = join(attemptsFolder(node), `${caller.courier.attempt}.json`);
    const { epoch } = node.consortium.chain;
    if (!existsSync(record)) {
      if (existsSync(this.#consent)) throw changeError('CHANGE_PENDING', caller);
      createUnlessTaken(record, { epoch, wasMade: begin() });
    }
    this.record = readJsonAs(recordShape, record);
    this.#usedConsent = usedConsentFile(record);
  }

  /** Returns the configuration that has ended the attempt, whether or not it has made the change. */
  outcome(): ConsortiumConfiguration | undefined {
    const { config, consortium, suite } = this.node;
    const latest = latestConfiguration(consortium, config.successors, suite);
    const { epoch, wasMade } = this.record;
    return configurationsUpTo(latest).find(({ chain }) => chain.epoch >= (wasMade ? epoch : epoch + 1));
  }

  /** @throws `CHANGE_SUPERSEDED` once any manifest has ended the attempt; `CHANGE_WITHDRAWN` */
  expectPending(): void {
    if (this.outcome()) throw changeError('CHANGE_SUPERSEDED', this.caller);
    if (!existsSync(this.#usedConsent)) return;
    const given = consentIn(this.#usedConsent);
    if (!given || given !== consentIn(this.#consent)) throw changeError('CHANGE_WITHDRAWN', this.caller);
  }

  /**
   * Gives the attempt's consent with `write`. The record of that comes second, so that a crash cannot look like a withdrawal.
   * @throws as {@link expectPending}; `CHANGE_PENDING` if another attempt has consented first
   */
  consent(consortiumId: Uint8Array, write: () => void): void {
    this.expectPending();
    const standing = consentIn(this.#consent);
    if (standing && standing !== toHex(consortiumId)) throw changeError('CHANGE_PENDING', this.caller);
    write();
    createUnlessTaken(this.#usedConsent, { consortiumId: toHex(consortiumId) });
    // Another process may have withdrawn the attempt since the check, and found no consent to delete.
    if (consentIn(this.#usedConsent) !== toHex(consortiumId)) removeDurably(this.#consent);
  }

  /** Lets the attempt consent once more. */
  renew(): void {
    removeDurably(this.#usedConsent);
  }

  get #consent(): string {
    return consentFile(this.node.config.successors, this.node.consortium);
  }
}

/** Withdraws a bank's consent, and ends the attempts that have yet to give one. Returns whether there was either. */
export function withdrawFromChanges(node: MemberNode): boolean {
  const isPending = (record: string): boolean => {
    const { epoch, wasMade } = readJsonAs(recordShape, record);
    return !wasMade && epoch >= node.consortium.chain.epoch;
  };
  const ended = pathsIn(attemptsFolder(node), /^[^.]+\.json$/)
    .filter(isPending)
    .filter((record) => createUnlessTaken(usedConsentFile(record), {}));
  return removeDurably(consentFile(node.config.successors, node.consortium)) || ended.length > 0;
}

/** Creates a file, unless this or another process has. Returns whether it did. */
function createUnlessTaken(path: string, json: object): boolean {
  asOutput(path, () => makeDirectory(dirname(path), SECRET_FOLDER));
  try {
    createFiles([{ path, text: jsonText(json), mode: PUBLIC_FILE }]);
    return true;
  } catch (error) {
    if (!existsSync(path)) throw error;
    return false;
  }
}

/** Removes a file, and returns whether it existed. */
export function removeDurably(file: string): boolean {
  if (!existsSync(file)) return false;
  asOutput(file, () => {
    rmSync(file, { force: true });
    syncDirectory(dirname(file));
  });
  return true;
}
