// Documents that real runs of the protocol have made.
import { readFileSync } from 'node:fs';

const readJson = (path: string) => JSON.parse(readFileSync(`${path}.json`, 'utf8'));

/** Reads a sample of release 1.0.0-rc.1, which has protocol 8. */
export const rc1 = (name: string) => readJson(`test/formats/releases/1.0.0-rc.1/${name}`);

/** Reads a sample of release 1.0.0-rc.2, which has protocol 9. */
export const rc2 = (name: string) => readJson(`test/formats/releases/1.0.0-rc.2/${name}`);

/**
 * The manifest, seal and receipts of a dry run of 1.0.0-rc.2 under the private profile. All four banks hold the key 1, one holds
 * the key 2, and none the key 3. It is recorded because `reconcile` always runs the newest protocol.
 */
export const privateRun = readJson('test/conformance/generator/private-run');
