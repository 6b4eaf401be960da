import { execFileSync } from 'node:child_process';
import { readConfig } from '../../../src/cli/service/config.js';
import { ledgerOf } from '../../../src/cli/service/results.js';
import { firstEra, manifestIn } from '../../../src/cli/service/succession.js';
import { loadBls } from '../../../src/crypto/bls/bls-load.js';
import { defaultSuite } from '../../../src/protocol/statements/default-suite.js';
import { ROOT } from '../built.js';
import { Folder } from '../folder.js';

const suite = defaultSuite(await loadBls());

/** What examples/breaks.mjs prints, and leaves under `o`. Needs the build. */
export function worked() {
  const folder = new Folder();
  return {
    folder,
    printed: execFileSync(process.execPath, ['examples/breaks.mjs', folder.at('o')], {
      cwd: ROOT,
      encoding: 'utf8',
    }),
  };
}

/** The ledger of the node of this configuration. */
export function ledgerAt(file: string) {
  const config = readConfig(file).whole();
  return ledgerOf(config, firstEra(manifestIn(config.manifest, suite)), suite).refresh();
}
