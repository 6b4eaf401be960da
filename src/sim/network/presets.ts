import { choiceOption, expectKnownOptions } from '../../data/option-error.js';
import {
  type NetworkModel,
  type Partition,
  propagationBoundMs,
  synchronousNetwork,
  throwNetworkError,
} from '../../virtual/network.js';

/** The names of the built-in networks. */
export const NETWORK_PRESETS = ['synchronous', 'wan', 'lossy', 'partition'] as const;

/**
 * The name of a built-in network. {@link networkPreset} describes them.
 * @category Networks
 * @stable
 */
export type NetworkPreset = 'synchronous' | 'wan' | 'lossy' | 'partition';

/** The highest latency that {@link networkPreset} accepts, in milliseconds. */
export const MAX_LATENCY_MS = 60_000;

/** The default maximum one-way latency of each preset, in milliseconds. */
const DEFAULT_LATENCY_MS: Readonly<Record<NetworkPreset, number>> = {
  synchronous: 50,
  wan: 120,
  lossy: 50,
  partition: 50,
};

/**
 * The one-way delays between five regions, as percentages of the longest. The proportions resemble London,
 * Frankfurt, New York, Singapore and Tokyo. They are plausible, but not measured.
 */
const WAN_REGIONS = [
  [1, 7, 32, 72, 94],
  [7, 1, 37, 70, 98],
  [32, 37, 1, 100, 72],
  [72, 70, 100, 1, 30],
  [94, 98, 72, 30, 1],
] as const;

/** 100 Mbit/s. */
const WAN_BYTES_PER_MS = 12_500;
/** The part of the `wan` preset's Δ that allows for queueing on the sender's uplink: 12.5 MB of backlog. */
const WAN_QUEUE_MS = 1000;
/**
 * The time at which the partition heals, in Δ. This is long enough for a view of a small consortium to time
 * out.
 */
const PARTITION_DELTAS = 20;
/** The number of consecutive losses of one message that the `lossy` preset's Δ allows for. */
const LOSSES_IN_DELTA = 3;

/**
 * Returns a built-in network model.
 *
 * - `synchronous`: latency between half of `latencyMs` and `latencyMs`, 10% jitter and unlimited bandwidth.
 *   Every delay is below Δ.
 * - `wan`: five regions that are up to `latencyMs` apart, 10% jitter and a 100 Mbit/s uplink for each bank.
 *   Every delay is below Δ as long as no uplink has more than a second of backlog.
 * - `lossy`: like `synchronous`, but 5% of transmissions are lost, 2% are duplicated and 10% are reordered. Δ
 *   allows for three consecutive losses of one message, so a message occasionally takes longer.
 * - `partition`: like `synchronous`, but from Δ until 20Δ the banks are split so that no group has a quorum:
 *   two halves, plus one isolated bank if their number is odd. Δ does not hold until the partition heals.
 *
 * @param options.latencyMs the maximum one-way latency before jitter, a whole number from 0 to 60,000.
 * The default is 50 ms, or 120 ms for `wan`.
 * @param options.banks the number of banks
 * @throws `OPTION_INVALID`, `NETWORK_INVALID`
 * @example
 * ```ts
 * import { networkPreset, simulate } from 'concordat/sim';
 *
 * // Start from a built-in network, and let it lose 2% of all transmissions.
 * const network = { ...networkPreset('wan', { banks: 4, latencyMs: 80 }), loss: 0.02 };
 * const { report } = await simulate({ banks: 4, records: 20, network });
 * console.log(report.agreement); // true
 * ```
 * @category Networks
 * @stable
 */
export function networkPreset(
  name: NetworkPreset,
  options: { readonly latencyMs?: number; readonly banks: number },
): NetworkModel {
  choiceOption('name', name, NETWORK_PRESETS);
  expectKnownOptions(options, { latencyMs: true, banks: true });
  const latencyMs = options.latencyMs ?? DEFAULT_LATENCY_MS[name];
  if (!Number.isInteger(latencyMs) || latencyMs < 0 || latencyMs > MAX_LATENCY_MS) {
    throwNetworkError('latencyMs', `is ${latencyMs}, not a whole number from 0 to ${MAX_LATENCY_MS}`);
  }
  const models = { synchronous: synchronousNetwork, wan, lossy, partition };
  return models[name](latencyMs, options.banks);
}

function wan(latencyMs: number): NetworkModel {
  const model: NetworkModel = {
    ...synchronousNetwork(latencyMs),
    name: 'wan',
    latencyMs: { min: 0, max: 0 },
    regionsMs: WAN_REGIONS.map((row) => row.map((percent) => Math.ceil((percent * latencyMs) / 100))),
    bandwidthBytesPerMs: WAN_BYTES_PER_MS,
  };
  return { ...model, deltaMs: propagationBoundMs(model) + WAN_QUEUE_MS + 1 };
}

function lossy(latencyMs: number): NetworkModel {
  const model: NetworkModel = {
    ...synchronousNetwork(latencyMs),
    name: 'lossy',
    loss: 0.05,
    duplicate: 0.02,
    reorder: 0.1,
    reorderMs: 2 * latencyMs,
  };
  return { ...model, deltaMs: propagationBoundMs(model) + LOSSES_IN_DELTA * model.retransmitMs + 1 };
}

function partition(latencyMs: number, banks: number): NetworkModel {
  const model = synchronousNetwork(latencyMs);
  const half = Math.floor(banks / 2);
  const all = Array.from({ length: banks }, (_, bank) => bank);
  // With f = 0, the larger half of an odd number of banks would be a quorum, so the odd bank is isolated.
  const groups = [all.slice(0, half), all.slice(half, 2 * half), all.slice(2 * half)];
  const split: Partition = {
    fromMs: model.deltaMs,
    untilMs: PARTITION_DELTAS * model.deltaMs,
    groups: groups.filter((group) => group.length > 0),
  };
  return { ...model, name: 'partition', partitions: [split] };
}
