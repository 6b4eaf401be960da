import type { Suite } from '../../consortium/signing/suite.js';
import type { ResultIndex } from '../../node/results/index.js';
import type { NodeConfig } from '../../node/service/config.js';
import { type ConsortiumConfiguration, latestConfiguration } from '../../node/service/reconfiguration.js';
import { configurationAt, isSkipped } from '../../protocol/model/seal/reconfiguration-document.js';
import type { LedgerOptions } from './contract.js';

/**
 * Returns the options of the break ledger over a node's results. They follow reconfigurations.
 * @param index the index of the node's writer, if that runs in this process
 */
export function ledgerOptionsOf(
  config: NodeConfig,
  known: ConsortiumConfiguration,
  suite: Suite,
  index?: ResultIndex,
): LedgerOptions {
  let latest = known;
  const manifestAt = (epoch: number) => {
    latest = latestConfiguration(latest, config.successors, suite);
    return configurationAt(latest, epoch).manifest;
  };
  return { ...config, suite, index, manifestAt, isSkipped: (epoch) => isSkipped(latest, epoch) };
}
