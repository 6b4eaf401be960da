// Runs the real nodes of a fixture inside this process. Both the script that makes a release's folder and the tests use it.

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { unzipSync, zipSync } from 'fflate';
import {
  type BankHandle,
  type ChangeConsortiumOptions,
  changeConsortium,
  openBank,
} from '../../src/node/index.js';
import { memoryTransports } from '../host/transport/memory-streams.js';

/** The password of all keystores in the fixtures. */
export const PASSWORD = 'only for tests';

/** The banks that reconcile a table under the `private` profile, and run a log and decisions. */
export const TABLE_BANKS = ['north', 'south', 'east', 'west'];

/** The banks of the fixtures that need only two. */
export const PAIR = ['north', 'south'];

/** The PIN of the fixtures' hardware token. */
export const TOKEN_PIN = '123456';

/**
 * Opens the banks whose folders are in `folder`, with links in memory. Without `rowsOf`, they read the `data` of `node.json`.
 * @param expectedCode the code of the one error that the banks may report
 */
export function openBanks(
  folder: string,
  names: readonly string[],
  rowsOf?: (bank: string) => Record<string, string>[],
  expectedCode?: string,
): Promise<BankHandle[]> {
  const transportOf = memoryTransports();
  const open = (bank: string) =>
    openBank({
      config: join(folder, bank, 'node.json'),
      password: PASSWORD,
      transport: transportOf(bank),
      records: rowsOf && (() => rowsOf(bank)),
      // A rejection that nobody handles ends the run. Otherwise it would wait for ever for the node's result.
      onError: (error) => {
        if (error.code !== expectedCode) void Promise.reject(error);
      },
    });
  return Promise.all(names.map(open));
}

/** Changes the terms of running banks. By default it moves them to protocol 15, unless they have that. */
export async function changeTerms(
  folder: string,
  names: readonly string[],
  attempt = 'newest-protocol',
  terms: ChangeConsortiumOptions['terms'] = { protocol: 15 },
): Promise<void> {
  const exchange = memoryExchange();
  const change = (bank: string) =>
    changeConsortium({
      config: join(folder, bank, 'node.json'),
      password: PASSWORD,
      exchange,
      attempt,
      terms,
    });
  await Promise.all(names.map(change));
}

/** Returns an empty exchange for the documents of a setup or a change. */
export function memoryExchange() {
  const documents = new Map<string, string>();
  return {
    put: (name: string, text: string) => documents.set(name, text),
    get: (name: string) => documents.get(name),
  };
}

/** Runs an epoch, and returns each bank's result. */
export async function runEpoch(banks: readonly BankHandle[], epoch: number) {
  await Promise.all(banks.map((bank) => bank.requestEpoch()));
  return Promise.all(banks.map(async (bank) => (await bank.results({ after: epoch - 1 }).next()).value!));
}

/** Returns the files of some subfolders as a ZIP archive. It leaves out the pages, which are large and which no program reads. */
export function packFolders(folder: string, names: readonly string[]): Uint8Array {
  const paths = names
    .flatMap((name) => readdirSync(join(folder, name), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && entry.name !== 'report.html')
    .map((entry) => join(entry.parentPath, entry.name));
  const files = paths.map((path) => [relative(folder, path).replaceAll(sep, '/'), readFileSync(path)]);
  return zipSync(Object.fromEntries(files), { level: 9 });
}

/** Unpacks such an archive into files that only their owner can read, as a node requires. */
export function unpackFolders(archive: Uint8Array, folder: string): void {
  for (const [name, bytes] of Object.entries(unzipSync(archive))) {
    mkdirSync(dirname(join(folder, name)), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, name), bytes, { mode: 0o600 });
  }
}
