// The options with which `simulate` and `sweep` choose the adversaries and the network.
import { type Command, Option } from 'commander';
import type { BuiltInName } from '../sim/adversaries/adversaries.js';
import { MAX_LATENCY_MS, NETWORK_PRESETS, type NetworkPreset } from '../sim/network/presets.js';
import { choice, wholeNumber } from './options.js';

/** The parsed options. The library checks the names of the strategies. */
export interface ScenarioFlags {
  readonly adversary?: readonly BuiltInName[];
  readonly network: NetworkPreset;
  readonly latency?: number;
}

/** Adds `--network` and `--latency`. */
export function addNetworkOptions(command: Command): Command {
  const milliseconds = wholeNumber(0, MAX_LATENCY_MS);
  return command
    .addOption(choice('--network <name>', 'network model', NETWORK_PRESETS).default('synchronous'))
    .option('--latency <ms>', 'longest one-way latency (default: the network’s)', milliseconds);
}

/** Returns the option `--owned`. It implies two epochs, because the first has no changes. */
export const ownedOption = (): Option =>
  new Option(
    '--owned',
    'give each bank a share of the rows, whose changes only it has; implies --epochs 2 (experimental)',
  ).implies({ epochs: 2 });

/** Renames the flags that have other names as options of the library. */
export const withLibraryNames = <Flags extends ScenarioFlags>({ adversary, latency, ...others }: Flags) => ({
  ...others,
  ...(adversary && { adversaries: adversary }),
  ...(latency !== undefined && { latencyMs: latency }),
});
