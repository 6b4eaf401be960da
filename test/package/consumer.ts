import { readFileSync } from 'node:fs';
import ts from 'typescript';
import type { Snippet } from './documents.js';
import { type Installed, PACKAGE } from './installed.js';

/** The compiler options of a strict project that uses the package. Declaration files are checked too. */
const STRICT: ts.CompilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  skipLibCheck: false,
  noEmit: true,
  target: ts.ScriptTarget.ES2022,
  lib: ['lib.es2023.d.ts'],
};

/** A way to resolve a package that has `exports`, and what else the project has. */
export interface Consumer {
  readonly options: ts.CompilerOptions;
  /** Whether code of Node's is at home there. */
  readonly onNode: boolean;
}

/** Node's own way; and a bundler's, without declarations of Node or of a browser: the core needs neither. */
export const CONSUMERS: Readonly<Record<string, Consumer>> = {
  nodenext: {
    options: {
      ...STRICT,
      module: ts.ModuleKind.NodeNext,
      moduleResolution: ts.ModuleResolutionKind.NodeNext,
      types: ['node'],
    },
    onNode: true,
  },
  bundler: {
    options: {
      ...STRICT,
      module: ts.ModuleKind.ESNext,
      moduleResolution: ts.ModuleResolutionKind.Bundler,
      types: [],
    },
    onNode: false,
  },
};

/** A compiler error in a file. Lines count from 1. */
export interface Complaint {
  readonly file: string;
  readonly line: number;
  readonly text: string;
}

/** Returns the compiler's errors in these files and everything that they import. */
export function typeErrors(project: Installed, files: readonly string[], { options }: Consumer): Complaint[] {
  const typeRoots = [`${project.directory}/node_modules/@types`];
  const host = ts.createCompilerHost(options);
  // Like `tsc`, parse only the comments that can cause an error.
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseForTypeErrors;
  // The compiler's own library is read, and not checked itself.
  const program = ts.createProgram(files, { ...options, typeRoots, skipDefaultLibCheck: true }, host);
  return ts.getPreEmitDiagnostics(program).map(({ file, start, messageText }) => ({
    file: file?.fileName ?? '',
    line: file && start !== undefined ? file.getLineAndCharacterOfPosition(start).line + 1 : 0,
    text: ts.flattenDiagnosticMessageText(messageText, ' '),
  }));
}

/** The specifiers under which code can be imported. */
export const ENTRY_POINTS = Object.keys(PACKAGE.exports)
  .filter((path) => path !== './package.json')
  .map((path) => path.replace('.', 'concordat'));

/** Whether code is for Node alone. */
export const isForNode = (code: string): boolean =>
  /'concordat\/(node|testing|temporal|zk|sources)'|'node:/.test(code);

/** The globals that programs of the documentation use, for a project without anybody's: every platform has them. */
export const GLOBALS = `
declare const console: { log(...what: unknown[]): void };
interface AbortSignal { readonly aborted: boolean }
declare const AbortSignal: { timeout(ms: number): AbortSignal };
declare class TextEncoder { encode(text: string): Uint8Array }
declare class TextDecoder { decode(bytes: Uint8Array): string }
declare const crypto: { getRandomValues<T extends Uint8Array>(into: T): T };
`;

/** The declarations that a code fragment in the documentation may assume. */
const GIVEN = `
import { ConcordatError, reconcile, type ReconcileOptions } from 'concordat';
import { keys } from 'concordat/crypto';
import { Bank, type ChainState, type Input, Manifest, type Output } from 'concordat/protocol';
import { defineAdversary } from 'concordat/sim';
declare const options: ReconcileOptions;
declare const manifest: Manifest;
declare const index: number;
declare const secrets: keys.BankSecrets;
declare const log: readonly Uint8Array[];
declare const chain: ChainState;
declare function appendDurably(entries: readonly Uint8Array[]): Promise<void>;
declare function link(bank: number): { send(bytes: Uint8Array): void };
declare function setOrClear(timer: string, after: number | null): void;
declare function onOutput(event: Output): Promise<void>;
`;

/** A snippet as a file that stands alone: a fragment, which imports nothing, gets what is {@link GIVEN}. */
export function asModule({ code }: Snippet): string {
  if (/^import /m.test(code)) return code;
  return `${GIVEN}\n${code}`;
}

/** JavaScript of a snippet. */
export function transpiled(code: string): string {
  return ts.transpileModule(code, {
    compilerOptions: { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 },
  }).outputText;
}

/** Bare specifiers that a JavaScript file imports. */
export function packagesImportedBy(file: string): string[] {
  const { importedFiles } = ts.preProcessFile(readFileSync(file, 'utf8'), true, true);
  return importedFiles
    .map(({ fileName }) => fileName)
    .filter((name) => !name.startsWith('.') && !name.startsWith('node:'))
    .map((name) => /^(?:@[^/]+\/)?[^/]+/.exec(name)![0]);
}
