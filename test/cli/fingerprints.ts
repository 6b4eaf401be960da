import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createKeys } from '../../src/node/lifecycle/lifecycle.js';
import { readSetupFile } from '../../src/node/setup/bank-files.js';
import { fingerprintOf } from '../../src/node/setup/membership.js';

/**
 * Does what operators do before `node init`: makes each bank's keys, and lists their fingerprints in a consortium.json.
 * Each bank's folder lies beside that file, and has the bank's name after `prefix`.
 */
export async function addFingerprints(file: string, password: string, prefix = ''): Promise<void> {
  const terms = JSON.parse(readFileSync(file, 'utf8'));
  const banks: string[] = Array.isArray(terms.banks) ? terms.banks : Object.keys(terms.banks);
  const fingerprints: Record<string, string> = { ...terms.fingerprints };
  for (const bank of banks) {
    const folder = join(dirname(file), prefix + bank);
    fingerprints[bank] ??= await createKeys({ bank, folder, password, kdfCost: 10 });
  }
  writeFileSync(file, JSON.stringify({ ...terms, fingerprints }));
}

/** Returns the `fingerprints` of a consortium.json for banks whose public-key files are in a folder. */
export function fingerprintsIn(folder: string, banks: readonly string[]): Record<string, string> {
  const keysOf = (bank: string) => readSetupFile(join(folder, `${bank}.pub.json`), 'keys').keys;
  return Object.fromEntries(banks.map((bank) => [bank, fingerprintOf(bank, keysOf(bank))]));
}
