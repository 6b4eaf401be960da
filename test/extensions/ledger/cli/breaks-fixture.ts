import { execFileSync } from 'node:child_process';
import { defaultSuite } from '../../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../../src/crypto/bls/load.js';
import { Ledger } from '../../../../src/extensions/ledger/ledger.js';
import { ledgerOptionsOf } from '../../../../src/extensions/ledger/node-options.js';
import { genesisConfiguration } from '../../../../src/node/jobs/registry.js';
import { readConfig } from '../../../../src/node/service/config.js';
import { readManifestFile } from '../../../../src/node/service/reconfiguration.js';
import { ROOT } from '../../../cli/built.js';
import { Folder } from '../../../cli/folder.js';

const suite = defaultSuite(await loadBls());

/**
 * Runs examples/breaks.mjs, which writes to the subfolder `o`, and returns the folder and the output. Needs
 * the build.
 */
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

/** Opens the break ledger of the node with this configuration file. */
export function ledgerAt(file: string) {
  const config = readConfig(file).orThrow();
  return new Ledger(
    ledgerOptionsOf(config, genesisConfiguration(readManifestFile(config.manifest, suite)), suite),
  ).refresh();
}
