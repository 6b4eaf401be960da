import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { DEFAULT_PARAMETERS, type TotalsRoute } from '../../../src/consortium/manifest/parameters.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import type { Evidence } from '../../../src/protocol/model/evidence/format.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import type { AdversarialSend, Adversary, AttackContext } from '../../../src/sim/adversaries/adversary.js';
import { generate } from '../../../src/sim/datasets/generate.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { createConsortium } from '../../../src/virtual/consortium.js';
import type { EpochRecord } from '../../../src/virtual/epoch-record.js';
import { Random } from '../../../src/virtual/random.js';
import { CampaignConsortium } from '../../campaign/epochs/consortium.js';
import { totalsBy } from '../simulate/disputed-fixture.js';

/** A suite for verifying evidence, which shares no cache with the one that the simulated banks use. */
export const suite = defaultSuite(await loadBls());

/** One run of the matrix. */
export interface Cell {
  readonly banks: number;
  /** The seed that decides the datasets, and which banks are Byzantine. */
  readonly seed: number;
  /** The names of the strategies, assigned to the Byzantine banks in turn. */
  readonly mix: readonly string[];
  readonly statistics: TotalsRoute;
  /** Set if the leader of the first view is Byzantine. It then has the first strategy. */
  readonly leads: boolean;
  /** The share of disputed keys; 0.1 by default. */
  readonly disputed?: number;
}

/** The observed behaviour of one Byzantine bank. */
export interface Attacker {
  readonly bank: number;
  readonly adversary: string;
  readonly sent: readonly { readonly to: number; readonly message: Message }[];
  readonly received: readonly { readonly from: number; readonly message: Message }[];
  /** The context of the bank's last step. */
  readonly context: AttackContext | null;
  /** Set if anything that the bank held, received or sent differed from an honest bank's. */
  readonly deviated: boolean;
}

/** The observations of one run. */
export interface ObservedSimulation {
  readonly cell: Cell;
  readonly faults: number;
  readonly manifest: Manifest;
  readonly honest: readonly number[];
  readonly byzantine: readonly Attacker[];
  readonly violations: readonly string[];
  readonly record: EpochRecord;
  /** The evidence that honest banks hold, one item for each accused bank. */
  readonly evidence: readonly Evidence[];
}

const RECORDS = 60;
/**
 * The seed of the keys, the network and the Byzantine banks' choices. All cells share it, because making keys
 * takes longer than an epoch.
 */
const CONSORTIUM_SEED = 1;
const schedules = new Map<string, readonly number[]>();

/**
 * Runs one epoch in which every tenth key is disputed, with as many Byzantine banks as the consortium
 * tolerates.
 */
export function runCell(cell: Cell): ObservedSimulation {
  const { banks, seed, mix, statistics } = cell;
  const faults = maxFaults(banks);
  const network = networkPreset('synchronous', { banks });
  const random = new Random(seed);
  const places = byzantineIndicesOf(cell, random.fork('places'));
  const honest = [...Array(banks).keys()].filter((bank) => !places.includes(bank));
  const { datasets, schema } = generate({
    banks,
    records: RECORDS,
    divergence: 0.1,
    disputed: cell.disputed ?? 0.1,
    random: random.fork('data'),
    honest,
  });
  const attackers = places.map((bank, i) => observed(bank, resolveAdversary(mix[i % mix.length]!)));
  const simulation = new CampaignConsortium({
    schema,
    banks: datasets.map((dataset, i) => ({ id: idOf(i), dataset })),
    faults,
    adversaries: new Map(attackers.map(({ bank, strategy }) => [bank, strategy])),
    network,
    suite,
    seed: CONSORTIUM_SEED,
    ...totalsBy(statistics),
  });
  const record = simulation.runEpoch();
  const held = new Map(honest.flatMap((bank) => record.evidence[bank]!.map((e) => [e.accused, e] as const)));
  return {
    cell,
    faults,
    manifest: simulation.consortium.manifest,
    honest,
    byzantine: attackers.map(({ seen }) => seen),
    violations: simulation.checker.violations,
    record,
    evidence: [...held.values()],
  };
}

const idOf = (bank: number): string => `bank-${bank}`;

/**
 * Draws the indices of the Byzantine banks. The first leader is among them exactly if `cell.leads` is set.
 */
function byzantineIndicesOf(cell: Cell, random: Random): number[] {
  const [first, ...others] = scheduleOf(cell);
  const drawn = random.shuffle(others);
  const faults = maxFaults(cell.banks);
  return cell.leads ? [first!, ...drawn.slice(0, faults - 1)] : drawn.slice(0, faults);
}

/** Returns the leader schedule, which depends on the keys and the seed, but not on the adversaries. */
function scheduleOf({ banks, statistics }: Cell): readonly number[] {
  const name = `${banks}/${statistics}`;
  const known = schedules.get(name);
  if (known) return known;
  const { schema } = generate({ banks, records: 1, divergence: 0, random: new Random(0), honest: [0] });
  const { manifest } = createConsortium({
    name: schema.name,
    ids: Array.from({ length: banks }, (_, i) => idOf(i)),
    faults: maxFaults(banks),
    schema,
    suite,
    random: new Random(CONSORTIUM_SEED).fork('consortium'),
    parameters: {
      ...DEFAULT_PARAMETERS,
      delta: networkPreset('synchronous', { banks }).deltaMs,
      ...totalsBy(statistics).parameters,
    },
  });
  const { schedule } = genesisChain(manifest);
  schedules.set(name, schedule);
  return schedule;
}

function observed(bank: number, adversary: Adversary) {
  const sent: { to: number; message: Message }[] = [];
  const received: { from: number; message: Message }[] = [];
  const decoded = new Map<Uint8Array, Message>();
  const seen: { -readonly [K in keyof Attacker]: Attacker[K] } = {
    bank,
    adversary: adversary.name,
    sent,
    received,
    context: null,
    deviated: false,
  };
  const strategy: Adversary = {
    ...adversary,
    ...(adversary.records && {
      records: (dataset, context) => {
        const altered = adversary.records!(dataset, context);
        seen.deviated ||= !sameEntries(dataset, altered);
        return altered;
      },
    }),
    ...(adversary.accepts && {
      accepts: (context) => {
        const hears = adversary.accepts!(context);
        seen.deviated ||= !hears;
        return hears;
      },
    }),
    attack: (outgoing, context) => {
      seen.context = context;
      if (context.received && context.input.type === 'message')
        received.push({ from: context.input.from, message: context.received });
      const stop = (): void => {
        seen.deviated = true;
        context.stop();
      };
      const done = adversary.attack?.(outgoing, { ...context, stop }) ?? outgoing;
      seen.deviated ||= !sameSends(outgoing, done);
      for (const { to, bytes } of done) {
        decoded.set(bytes, decoded.get(bytes) ?? context.decode(bytes));
        sent.push({ to, message: decoded.get(bytes)! });
      }
      return done;
    },
  };
  return { bank, strategy, seen: seen as Attacker };
}

const sameEntries = (a: Dataset, b: Dataset): boolean =>
  a.size === b.size && a.entries.every(({ digest }, i) => equalBytes(digest, b.entries[i]!.digest));

/** Whether the same bytes go to the same banks at the same time, in the same order. */
const sameSends = (honest: readonly AdversarialSend[], sent: readonly AdversarialSend[]): boolean =>
  honest.length === sent.length &&
  honest.every(({ to, bytes, after = 0 }, i) => {
    const other = sent[i]!;
    return to === other.to && after === (other.after ?? 0) && equalBytes(bytes, other.bytes);
  });

/** Returns a one-line description that identifies a run. */
export const nameOf = ({ banks, seed, mix, statistics, leads }: Cell): string =>
  `${mix.join('+')} n=${banks} seed=${seed} statistics=${statistics} ${leads ? 'leads' : 'follows'}`;
