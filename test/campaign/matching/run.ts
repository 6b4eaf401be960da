/** Runs the scenarios of the matching campaign: several periods with open items. */

import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { defaultSuite, type Suite } from '../../../src/consortium/signing/suite.js';
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { refusalOf } from '../../../src/crypto/encoding/error.js';
import { cellCodec } from '../../../src/data/schema/record.js';
import { checkPeriodSeal, periodSealDocument } from '../../../src/matching/core/period/seal.js';
import { MatchingSimulation } from '../../../src/matching/sim/simulation.js';
import type { Consortium } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import type { CrashPoint } from '../../../src/sim/hosts/process.js';
import { healedAtMs, type NetworkModel } from '../../../src/sim/network/network.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { type Verdict, violationOf } from '../campaign.js';
import { consensusConsortium } from '../consensus/consortium.js';
import { simulatedSuite } from '../consensus/signatures.js';
import { CAMPAIGN_SCHEMA, drawPayments, FIELD, OpenItemsBookkeeper, type Payment } from './books.js';
import { Observer } from './observer.js';
import type { MatchingScenario } from './scenario.js';

/** The names of the banks. They are not in the manifest's order, so that indexes and sides differ. */
const NAMES = [...'dagbjecihf'];
const LINKS = { ...networkPreset('lossy', { banks: 2, latencyMs: 10 }), loss: 0 };
const DELTA = LINKS.deltaMs;
/** The longest outage, in Δ. It is longer than a period that runs to its deadline. */
const LONG = 900;

/** Runs scenarios with simulated signatures, and keeps the manifests between them. */
export class MatchingCampaign {
  readonly #suite: Suite;
  readonly #consortia = new Map<number, Consortium>();

  constructor(bls: Bls) {
    this.#suite = { ...defaultSuite(bls), ...simulatedSuite(bls) };
  }

  /** Runs a scenario. An exception during the run counts as a violation. */
  run(scenario: MatchingScenario): Verdict {
    const { banks } = scenario;
    if (!this.#consortia.has(banks)) {
      const terms = { schema: CAMPAIGN_SCHEMA, names: NAMES };
      this.#consortia.set(
        banks,
        consensusConsortium(this.#suite, banks, maxFaults(banks), DELTA, undefined, terms),
      );
    }
    return new Run(scenario, this.#consortia.get(banks)!, this.#suite).verdict();
  }
}

function drawNetwork({ drop, outages }: MatchingScenario, honest: number[], random: Random): NetworkModel {
  const untilMs = random.int((outages ? LONG : 30) * DELTA);
  const partitions = Array.from({ length: outages ? random.int(3) : 0 }, () => {
    const fromMs = random.int(random.pick([30, LONG]) * DELTA);
    const shuffled = random.shuffle(honest);
    const cut = 1 + random.int(honest.length);
    const groups = [shuffled.slice(0, cut), shuffled.slice(cut)];
    return { fromMs, untilMs: fromMs + random.int(LONG * DELTA), groups };
  });
  return {
    ...LINKS,
    partitions,
    unstable: { untilMs, drop, late: drop, lateMs: (outages ? 100 : 5) * DELTA },
  };
}

function drawCrashes(scenario: MatchingScenario, honest: number[], random: Random): CrashPoint[] {
  const { crashes, banks, periods, outages } = scenario;
  // A bank takes about four counted steps for each pair, and five for the period itself.
  const steps = Math.max(1, periods - 1) * (4 * banks + 1);
  return Array.from({ length: crashes }, () => ({
    bank: random.pick(honest),
    step: 1 + random.int(steps),
    during: random.pick(['persist', 'send'] as const),
    share: random.next(),
    downMs: random.int((outages ? random.pick([5, 100, LONG]) : 5) * DELTA),
  }));
}

/** One run of a scenario. */
class Run {
  readonly #random: Random;
  readonly #payments: Payment[];
  readonly #bookkeepers: OpenItemsBookkeeper[];
  readonly #observer: Observer;
  readonly #simulation: MatchingSimulation;
  readonly #violations = new Set<string>();
  #hasHealed = false;

  constructor(
    private readonly scenario: MatchingScenario,
    private readonly consortium: Consortium,
    suite: Suite,
  ) {
    const { seed, banks, periods, adversaries, censored } = scenario;
    const { manifest } = consortium;
    const random = new Random(seed);
    this.#random = random.fork('schedule');
    const names = NAMES.slice(0, banks);
    const places = random.shuffle([...names.keys()]);
    const honest = places.slice(adversaries.length);
    const earlier = Array.from({ length: periods - 1 }, (_, i) => i + 1);
    const somePeriods = (chance: number) => new Set(earlier.filter(() => random.chance(chance)));
    const truce = somePeriods(0.25);
    this.#payments = drawPayments(names, periods, random.fork('books'));
    this.#bookkeepers = names.map(
      (_, bank) => new OpenItemsBookkeeper(manifest.schema, names, bank, this.#payments, somePeriods(0.08)),
    );
    this.#observer = new Observer(manifest, honest, censored ? honest[0]! : null);
    this.#simulation = new MatchingSimulation({
      consortium,
      suite,
      network: drawNetwork(scenario, honest, random.fork('links')),
      random,
      bookkeepers: this.#bookkeepers,
      logSlowdown: scenario.logSlowdown,
      byzantine: new Map(adversaries.map((adversary, i) => [places[i]!, adversary])),
      attacks: (_, period) => !truce.has(period),
      crashes: drawCrashes(scenario, honest, random.fork('crashes')),
      mayCrash: () => !this.#hasHealed,
      observe: this.#observer.observe,
      onTrace: this.#observer.onTrace,
    });
  }

  verdict(): Verdict {
    const { checker, nodes, strategies, honest, ends, options } = this.#simulation;
    try {
      if (this.#runPeriods()) this.#checkCompleteness();
      this.#checkBinding();
      this.#checkSeals();
    } catch (error) {
      this.#violations.add(violationOf(error));
    }
    const leaks = this.#checkPrivacy();
    const sources = [checker, this.#observer].map((each) => each.violations);
    const honestEnds = honest.flatMap((bank) => [...ends[bank]!.values()]);
    const outcomes = honestEnds.flatMap(({ confirmed }) => confirmed.map(({ outcome }) => outcome));
    const acted = [...options.byzantine].filter(([bank]) => strategies.get(bank)?.hasActed ?? true);
    return {
      violations: [...sources, leaks, this.#violations].flatMap((each) => [...each]),
      strategies: new Set(this.scenario.adversaries),
      acted: new Set(acted.map(([, name]) => name)),
      coverage: {
        'two parties': this.scenario.banks === 2,
        'a crash and restart': [...nodes.values()].some(({ crashes }) => crashes > 0),
        'a torn record': [...nodes.values()].some(({ tornWrites }) => tornWrites > 0),
        'a co-signed result that is not confirmed': honestEnds.some(({ unconfirmed }) =>
          unconfirmed.some(({ reason }) => reason === 'not-sealed'),
        ),
        'a relayed statement': this.#observer.hasRelayed,
        'a reversed manual match': outcomes.some(({ manual }) =>
          manual.some(({ type }) => type === 'reversal'),
        ),
        'compressed rows searched': this.#observer.privacy.hasReadCompressed,
      },
    };
  }

  /** Returns whether the last period has ended. */
  #runPeriods(): boolean {
    const simulation = this.#simulation;
    const { world, honest, nodes, checker, strategies } = simulation;
    const { periods, outages, banks } = this.scenario;
    const areAllIn = (period: number): boolean =>
      honest.every((bank) => !world.isDown(bank) && nodes.get(bank)!.status.period >= period);
    // One of two parties can keep the other waiting for good.
    const mustEnd = banks > 2 || honest.length === 2;
    const expect = (what: string, until: () => boolean): boolean => {
      const holds = simulation.runUntil(until, 10 * LONG);
      if (!holds && mustEnd) this.#violations.add(`termination: ${what}`);
      return holds;
    };
    simulation.runUntil(() => false, 1);
    for (const bank of strategies.keys()) simulation.allow(bank, periods);
    for (let period = 1; period <= periods; period++) {
      const isTimely = !outages || period === periods;
      if (period === periods) this.#heal();
      if (isTimely && !expect(`a bank does not reach period ${period}`, () => areAllIn(period))) return false;
      simulation.runUntil(() => false, this.#random.pick([0, 0, 5]));
      this.#observer.asked = period;
      for (const bank of honest)
        world.after(this.#random.int(this.#random.pick([1, isTimely ? 10 : 100]) * DELTA), () =>
          simulation.allow(bank, period),
        );
      // Under outages the next period begins at once, so that some banks miss whole periods.
      const hasEnded = isTimely
        ? () => simulation.hasEnded(period)
        : () => honest.some((bank) => simulation.hasEnded(period, [bank]));
      if (!mustEnd && !simulation.runUntil(hasEnded, LONG)) return false;
      if (!expect(`period ${period} does not end`, hasEnded)) return false;
      if (isTimely) checker.expectConfirmed(period, honest);
    }
    simulation.runUntil(() => simulation.hasEnded(periods, [...nodes.keys()]), 50);
    return true;
  }

  /** Ends the crashes, and waits until the network is timely and its late messages have arrived. */
  #heal(): void {
    const { world, options } = this.#simulation;
    this.#hasHealed = this.scenario.periods > 1;
    const left = healedAtMs(options.network) + options.network.unstable!.lateMs - world.now;
    if (this.scenario.outages && left > 0) this.#simulation.runUntil(() => false, Math.ceil(left / DELTA));
  }

  /** Requires that every payment which two honest banks have booked within the tolerances is reconciled at both. */
  #checkCompleteness(): void {
    const { honest, checker } = this.#simulation;
    for (const { banks, error, entries } of this.#payments) {
      if (!banks.every((bank) => honest.includes(bank)) || error === 'manual') continue;
      const isBooked = entries.length > 1 && entries.every(({ period }) => period <= this.scenario.periods);
      const reconciled = entries.filter(({ bank, row }) => checker.isReconciled(bank, row.id)).length;
      if (reconciled !== (isBooked && error !== 'disputed' ? 2 : 0))
        this.#violations.add(
          `completeness: ${reconciled} rows of a payment (${error}) of ${banks} are reconciled`,
        );
    }
  }

  /** Requires that no honest bank has signed with one that changed its rows, unless their rows needed no exchange. */
  #checkBinding(): void {
    const { byzantine, attacks } = this.#simulation.options;
    const offered = (bank: number, peer: number, period: number, sign: bigint): string[] =>
      this.#bookkeepers[bank]!.offers.get(period)!
        .get(NAMES[peer]!)!
        .rows.map(
          ({ values }) =>
            `${values.slice(FIELD.reference, FIELD.amount)} ${sign * (values[FIELD.amount] as bigint)}`,
        )
        .sort();
    for (const { bank, peer, period } of this.#observer.signed) {
      if (byzantine.get(peer) !== 'change-rows' || !attacks!(peer, period)) continue;
      const theirs = offered(peer, bank, period, -1n);
      if (theirs.length > 0 && `${theirs}` !== `${offered(bank, peer, period, 1n)}`)
        this.#violations.add(
          `binding: in period ${period}, bank ${bank} signs rows that bank ${peer} has changed`,
        );
    }
  }

  /** Requires that the seals of the honest banks verify offline. */
  #checkSeals(): void {
    const { honest, ends, options } = this.#simulation;
    const { manifest } = this.consortium;
    for (const { period, seal } of honest.flatMap((bank) => [...ends[bank]!.values()])) {
      const verify = () =>
        seal && checkPeriodSeal(manifest, periodSealDocument(manifest, seal), options.suite);
      if (refusalOf(verify)) this.#violations.add(`seal: the seal of period ${period} does not verify`);
    }
  }

  #checkPrivacy(): Set<string> {
    const { privacy } = this.#observer;
    const { ends, nodes } = this.#simulation;
    const amountCodec = cellCodec(this.consortium.manifest.schema.fields[FIELD.amount]!);
    for (const { banks, entries } of this.#payments)
      for (const { bank, row } of entries) {
        const amount = row.values[FIELD.amount] as bigint;
        privacy.addSecret('an id', utf8(row.id), [bank]);
        privacy.addSecret('a local field', utf8(row.values[FIELD.memo] as string), [bank]);
        privacy.addSecret('a reference', utf8(row.values[FIELD.reference] as string), banks);
        for (const each of [amount, -amount])
          privacy.addSecret('an amount', encode(amountCodec, each), banks);
      }
    for (const [bank, node] of nodes) {
      for (const { peer, bodyKey } of [...ends[bank]!.values()].flatMap(({ confirmed }) => confirmed))
        privacy.addSecret('a key', bodyKey, [bank, peer]);
      const { values, log } = node.replica?.backUp() ?? { values: [], log: [] };
      const stored = [...values.values(), ...log, ...this.#bookkeepers[bank]!.stored.map(utf8)];
      for (const bytes of stored) if (bytes) privacy.addSeen(bank, bytes);
    }
    return privacy.violations();
  }
}
