import type { ProtocolParameters } from '../../../src/protocol/index.js';
import type { Adversary, GeneratedDatasets, TraceEvent } from '../../../src/sim/index.js';
import type { Build } from './build.js';

/** The share of records that change between epochs, and of keys on which a bank errs. */
export const SHARE = 0.01;

/** Whether a build has the options `change` and `compress`, which came with `generateEpochs`. */
export const changesBooks = ({ sim }: Build): boolean => 'generateEpochs' in sim;

/** Two epochs, in the first of which nobody is at fault. */
export interface CourseOptions {
  readonly banks: number;
  readonly records: number;
  /** Of the manifest. */
  readonly parameters: Partial<ProtocolParameters>;
  /** Who says nothing in the second epoch, or deals its slices to every other bank only. */
  readonly fault?: { readonly kind: 'silent' | 'partial'; readonly banks: readonly number[] };
}

/** How the second epoch went for the last honest bank. */
export interface Course {
  /** Message delays to the commit certificate. */
  readonly toCommit: number;
  /** Message delays to the seal. */
  readonly toSeal: number;
  /** Time to the commit certificate, in Δ. */
  readonly deltas: number;
  /** The order of its leaders. */
  readonly schedule: readonly number[];
}

/** Runs both epochs on the synchronous network. */
export async function course(build: Build, options: CourseOptions): Promise<Course> {
  const { sim, protocol, crypto } = build;
  const { banks, parameters, fault } = options;
  const everybody = Array.from({ length: banks }, (_, bank) => bank);
  const honest = everybody.filter((bank) => !fault?.banks.includes(bank));
  const [first, second] = books(build, options, everybody) as [GeneratedDatasets, GeneratedDatasets];
  const network = sim.networkPreset('synchronous', { banks });
  const agreedAt: number[] = [];
  let chains: Chains | undefined;
  const simulation: InstanceType<typeof sim.Simulation> = new sim.Simulation({
    schema: first.schema,
    banks: first.datasets.map((dataset, bank) => ({ id: `bank-${bank}`, dataset })),
    faults: protocol.maxFaults(banks),
    adversaries: new Map(
      fault?.banks.map((bank) => [bank, faulty(build, fault.kind, () => chains !== undefined)]),
    ),
    network,
    suite: protocol.defaultSuite(await crypto.bls.loadBls()),
    seed: 1,
    parameters,
    onSend: (from, to, bytes) => chains?.sent(from, to, bytes, simulation.now),
    onTrace: (event) => chains?.note(event),
    onOutput: (bank, { type }) => {
      if (type === 'agreed') agreedAt[bank] = simulation.now;
      chains?.reported(bank, type);
    },
  });
  simulation.runEpoch();
  const { schedule } = simulation.chainOf(honest[0]!);
  if (fault?.kind === 'silent' && fault.banks.some((bank, view) => schedule[view] !== bank))
    throw new Error('the silent banks are not the first leaders');
  const began = simulation.now;
  chains = new Chains();
  const { complete, delays, sealDelays } = simulation.runEpoch(second.datasets);
  const { violations } = simulation.checker;
  if (!complete || violations.length > 0) throw new Error(violations[0] ?? 'the epoch was not sealed');
  const last = (figures: readonly (number | undefined)[]): number =>
    Math.max(...honest.map((bank) => figures[bank] ?? 0));
  if (!sealDelays && last(chains.agreed) !== last(delays))
    throw new Error('the build counts delays otherwise than its trace tells');
  return {
    toCommit: last(delays),
    toSeal: last(sealDelays ?? chains.sealed),
    deltas: (last(agreedAt) - began) / network.deltaMs,
    schedule,
  };
}

function books(
  build: Build,
  { banks, records }: CourseOptions,
  honest: readonly number[],
): GeneratedDatasets[] {
  const { sim } = build;
  const options = { banks, records, honest, divergence: SHARE, random: new sim.Random(1) };
  return changesBooks(build)
    ? sim.generateEpochs({ ...options, epochs: 2, change: SHARE })
    : [0, 1].map((epoch) => sim.generate({ ...options, random: options.random.fork(`data/${epoch}`) }));
}

function faulty({ sim }: Build, kind: 'silent' | 'partial', hasBegun: () => boolean): Adversary {
  return sim.defineAdversary({
    name: kind,
    attack: (outgoing, { decode }) => {
      if (!hasBegun()) return outgoing;
      return kind === 'silent'
        ? []
        : outgoing.filter(({ to, bytes }) => to % 2 === 1 || decode(bytes).type !== 'slices');
    },
  });
}

/** The longest chain of messages to each bank, as the simulator counts it: for builds that do not tell it of the seal. */
class Chains {
  readonly agreed: number[] = [];
  readonly sealed: number[] = [];
  readonly #depths: number[] = [];
  readonly #sent = new WeakMap<Uint8Array, Map<string, number>>();

  sent(from: number, to: number, bytes: Uint8Array, at: number): void {
    const ways = this.#sent.get(bytes) ?? new Map<string, number>();
    this.#sent.set(bytes, ways.set(`${from}/${to}/${at}`, (this.#depths[from] ?? 0) + 1));
  }

  note(event: TraceEvent): void {
    // Gossip about faults lengthens no chain.
    if (event.kind !== 'deliver' || event.label === 'evidence' || event.label === 'proposal-notice') return;
    const depth = this.#sent.get(event.bytes)?.get(`${event.from}/${event.to}/${event.sentAt}`) ?? 0;
    this.#depths[event.to] = Math.max(this.#depths[event.to] ?? 0, depth);
  }

  reported(bank: number, type: string): void {
    if (type === 'agreed' || type === 'sealed') this[type][bank] ??= this.#depths[bank] ?? 0;
  }
}
