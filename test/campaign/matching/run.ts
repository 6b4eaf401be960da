/** Runs the scenarios of the matching campaign: many days with books that change. */

import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { defaultSuite, type Suite } from '../../../src/consortium/signing/suite.js';
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { cellCodec } from '../../../src/data/schema/record.js';
import { Book } from '../../../src/matching/core/book/book.js';
import { isCoSigned } from '../../../src/matching/core/pair/result.js';
import type { Consortium } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { healedAtMs, type NetworkModel } from '../../../src/virtual/network.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import { MatchingSimulation } from '../../matching/sim/simulation.js';
import { type Verdict, violationOf } from '../campaign.js';
import { consensusConsortium } from '../consensus/consortium.js';
import { simulatedSuite } from '../consensus/signatures.js';
import { Adversary } from './adversaries.js';
import { amountOf, BackOffice, CAMPAIGN_SCHEMA, FIELD, History } from './books.js';
import { Observer } from './observer.js';
import type { MatchingScenario } from './scenario.js';

/** The names of the banks. They are not in the manifest's order, so that indexes and sides differ. */
const NAMES = [...'dagbjecihf'];
const LINKS = { ...networkPreset('lossy', { banks: 2, latencyMs: 10 }), loss: 0 };
const DELTA = LINKS.deltaMs;
/** The longest outage, in Δ. It is longer than an attempt that runs to its deadline. */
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
  const { crashes, banks, days, outages } = scenario;
  // A bank takes about five steps for each pair and day.
  const steps = 5 * days * (banks - 1);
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
  readonly #offices: BackOffice[];
  readonly #history: History;
  readonly #observer: Observer;
  readonly #adversaries: readonly Adversary[];
  readonly #simulation: MatchingSimulation;
  #day = 0;

  constructor(
    private readonly scenario: MatchingScenario,
    private readonly consortium: Consortium,
    suite: Suite,
  ) {
    const { seed, banks, days, adversaries } = scenario;
    const random = new Random(seed);
    const rules = matchingRules(consortium.manifest.schema);
    const names = NAMES.slice(0, banks);
    const places = random.shuffle([...names.keys()]);
    const honest = places.slice(adversaries.length);
    const firstAttack = random.int(days);
    this.#random = random.fork('schedule');
    this.#offices = names.map(
      (name) =>
        new BackOffice(new Book(rules, name), random.pick(['full', 'additions'] as const), random.fork(name)),
    );
    this.#history = new History(this.#offices, random.fork('books'));
    this.#observer = new Observer(this.#offices);
    this.#adversaries = adversaries.map((name) => new Adversary(name, () => this.#day >= firstAttack));
    for (const [i, name] of adversaries.entries())
      for (const bank of name === 'false-parent' ? honest : [])
        this.#offices[bank]!.book.approve(
          [{ type: 'restart', id: `${i}`, counterparty: names[places[i]!]! }],
          0,
        );
    this.#simulation = new MatchingSimulation({
      consortium,
      suite,
      network: drawNetwork(scenario, honest, random.fork('links')),
      random,
      books: this.#offices.map(({ book }) => book),
      byzantine: new Map(this.#adversaries.map((adversary, i) => [places[i]!, adversary])),
      crashes: drawCrashes(scenario, honest, random.fork('crashes')),
      mayCrash: () => this.#day <= days,
      observe: this.#observer.observe,
      onTrace: this.#observer.onTrace,
    });
  }

  verdict(): Verdict {
    const { nodes, options } = this.#simulation;
    const { violations, results, privacy } = this.#observer;
    try {
      for (this.#day = 1; this.#day <= this.scenario.days; this.#day++) this.#runDay(this.#day);
      this.#runLastDay(this.#day);
    } catch (error) {
      violations.add(violationOf(error));
    }
    if (!results.every((each) => isCoSigned({ ...options, ...this.consortium }, each)))
      violations.add('signatures: a result does not verify');
    const leaks = this.#checkPrivacy();
    const outcomes = results.map(({ outcome }) => outcome);
    const acted = this.#adversaries.filter(({ hasActed }) => hasActed);
    return {
      violations: [...violations, ...leaks],
      strategies: new Set(this.scenario.adversaries),
      acted: new Set(acted.map(({ name }) => name)),
      coverage: {
        'two parties': this.scenario.banks === 2,
        'a crash and restart': [...nodes.values()].some(({ crashes }) => crashes > 0),
        'a result after a later reading': this.#observer.hasLateResult,
        'a withdrawn match': outcomes.some(({ withdrawn }) => withdrawn.length > 0),
        'a reversed manual match': outcomes.some(({ withdrawn }) =>
          withdrawn.some(({ kind }) => kind === 'manual'),
        ),
        'compressed rows searched': privacy.hasReadCompressed,
      },
    };
  }

  /** Some banks miss the day, and some days are so short that the next export arrives during an attempt. */
  #runDay(day: number): void {
    const random = this.#random;
    const simulation = this.#simulation;
    this.#history.advance(day);
    for (const [bank, office] of random.shuffle([...this.#offices.entries()])) {
      simulation.runUntil(() => false, random.pick([0, 0, 1]));
      if (random.chance(0.1)) continue;
      office.decide(day);
      office.read(day);
      simulation.onReading(bank, day);
    }
    simulation.runUntil(
      () => simulation.isDone,
      random.pick([2 * random.next(), 5 * random.next(), 100, 100]),
    );
  }

  /** Once all faults are over, one reading must bring every honest pair up to date. */
  #runLastDay(day: number): void {
    const simulation = this.#simulation;
    const { world, options, honest } = simulation;
    const { violations } = this.#observer;
    const healedAt = healedAtMs(options.network) + options.network.unstable!.lateMs;
    simulation.runUntil(() => world.now >= healedAt && honest.every((bank) => !world.isDown(bank)));
    const payments = honest.flatMap((a) =>
      honest.filter((b) => b !== a).map((b) => ({ a, b, id: this.#history.pay(a, b, false) })),
    );
    for (const [bank, office] of this.#offices.entries()) {
      office.read(day);
      simulation.onReading(bank, day);
    }
    if (!simulation.runUntil(() => simulation.isDone)) violations.add('termination: a bank stays busy');
    for (const violation of simulation.checkHonestPairs()) violations.add(violation);
    for (const { a, b, id } of payments) {
      const pair = this.#offices[a]!.book.pairWith(NAMES[b]!);
      if (pair.open.get(id) || pair.withdrawals().length > 0)
        violations.add(`completeness: bank ${a} has not caught up with ${b}`);
    }
  }

  #checkPrivacy(): Set<string> {
    const { privacy } = this.#observer;
    const amountCodec = cellCodec(this.consortium.manifest.schema.fields[FIELD.amount]!);
    for (const { banks, row } of this.#history.versions) {
      privacy.addSecret('an id', utf8(row.id), [banks[0]]);
      privacy.addSecret('a local field', utf8(row.values[FIELD.memo] as string), [banks[0]]);
      privacy.addSecret('a reference', utf8(row.values[FIELD.reference] as string), banks);
      for (const sign of [1n, -1n])
        privacy.addSecret('an amount', encode(amountCodec, sign * amountOf(row)), banks);
    }
    return privacy.violations();
  }
}
