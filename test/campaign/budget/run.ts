/**
 * The campaign of OPRF budgets: real servers and clients over several days, each with several exports. Messages are
 * reordered, repeated and lost, servers restart and lose their counts, and Byzantine banks announce false figures and
 * spend all that they can. Signatures and group arithmetic are simulated; the campaign of epochs runs the real ones.
 */

import { bucketCapacity, guessBound } from '../../../src/consortium/manifest/oprf-terms.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { type Consortium, createConsortium } from '../../../src/protocol/local/consortium.js';
import { GrantBound } from '../../../src/protocol/local/grant-bound.js';
import { Random } from '../../../src/protocol/local/random.js';
import type { OprfCountsSource } from '../../../src/protocol/oprf/budget-counts.js';
import { OprfClient } from '../../../src/protocol/oprf/client.js';
import type { OprfEffect, OprfJob, OprfJobResult } from '../../../src/protocol/oprf/effects.js';
import {
  isOprfRequest,
  OPRF_BATCH_SIZE,
  type OprfMessageBody,
  oprfCost,
  signOprfMessage,
} from '../../../src/protocol/oprf/messages.js';
import type { OprfParty } from '../../../src/protocol/oprf/oprf.js';
import { OprfServer } from '../../../src/protocol/oprf/server.js';
import { oprfBodyOf } from '../../../src/sim/network/message-reader.js';
import type { Campaign, Verdict } from '../campaign.js';
import { loadCryptography } from '../nodes/cryptography.js';

/** The parameters of a run. The last f of the 3f + 1 banks are Byzantine. */
export interface BudgetScenario {
  readonly seed: number;
  readonly faults: number;
  readonly days: number;
  readonly records: number;
  /** The share of messages that are lost until the network heals, which it does after each export. */
  readonly loss: number;
  /** The probability that a server restarts around an export. */
  readonly restarts: number;
  /** The day on which the first bank loses its counts, or null. */
  readonly lossDay: number | null;
}

const SCHEMA = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
});
const DAY = 86_400;
const BATCH_SIZE = 63;
/** The timeouts that a client may need on a healed network, where Byzantine servers are silent. */
const MAX_TIMEOUTS = 8;

/** Returns a result of the right size for a job, without any group arithmetic. */
function simulateJob(job: OprfJob): OprfJobResult {
  if (job.type === 'evaluate')
    return { type: 'evaluate', evaluation: { evaluated: job.blinded, proof: new Uint8Array(64) } };
  const { inputs, seed } = job.batch;
  if (job.type === 'blind') {
    const blinded = new Uint8Array(32 * oprfCost(inputs.length / 32));
    blinded.set(seed);
    return { type: 'blind', blinded };
  }
  const outputs = inputs.slice(0, Math.min(...job.shares.map(({ evaluated }) => evaluated.length)));
  return { type: 'combine', elements: outputs, outputs, culprits: [] };
}

/** An honest bank's machines and storage, with the true figures that the invariants need. */
class HonestBank {
  server!: OprfServer;
  readonly client: OprfClient;
  counts: OprfCountsSource = 'new';
  need = 0;
  tableSize = 0;
  needToday = 0;
  /** The first day on which the server serves again after it lost its counts. */
  reopensOn = 0;

  constructor(
    readonly index: number,
    party: OprfParty,
  ) {
    this.client = new OprfClient({ ...party, batchSize: BATCH_SIZE });
  }
}

class BudgetRun {
  readonly #violations = new Set<string>();
  readonly #coverage = {
    'a refill notice': false,
    'a bank served on the need of others': false,
    'a bank served after lost counts': false,
    'more guesses in a day than a bucket holds': false,
  };
  readonly #random: Random;
  readonly #honest: HonestBank[];
  readonly #byzantine: number[];
  readonly #bound: GrantBound;
  readonly #pending: (() => void)[] = [];
  /** The deliveries of all announcements so far, which the network may repeat at any time. */
  readonly #replays: (() => void)[] = [];
  /** The evaluations that Byzantine banks have received, by server and client. */
  readonly #granted = new Map<string, { today: number; total: number }>();
  #day = 0;
  #loss = 0;
  #sequence = 0;

  constructor(
    private readonly scenario: BudgetScenario,
    private readonly consortium: Consortium,
    private readonly identity: OprfParty['identity'],
  ) {
    const banks = [...consortium.manifest.banks.keys()];
    this.#random = new Random(scenario.seed).fork('run');
    this.#byzantine = banks.splice(-scenario.faults);
    this.#honest = banks.map((bank) => new HonestBank(bank, this.#party(bank)));
    this.#bound = new GrantBound(consortium.manifest.oprf!);
  }

  run(): Verdict {
    const { days, lossDay } = this.scenario;
    for (const bank of this.#honest) this.#start(bank);
    while (this.#day < days) {
      const epochs = 1 + this.#random.int(3);
      for (let epoch = 0; epoch < epochs; epoch++) {
        this.#runEpoch();
        if (epoch === 0 && this.#day === lossDay) this.#loseCounts(this.#honest[0]!);
      }
      this.#nextDay();
    }
    return { violations: [...this.#violations], coverage: this.#coverage };
  }

  #party(bank: number): OprfParty {
    const { manifest, secrets } = this.consortium;
    return { manifest, bank, secrets: secrets[bank]!, identity: this.identity, now: 1000 * DAY * this.#day };
  }

  #start(bank: HonestBank): void {
    const { index, counts } = bank;
    bank.server = new OprfServer({ ...this.#party(index), share: this.consortium.shares![index]!, counts });
    this.#execute(bank, bank.server, bank.server.setOwnFigures(bank));
  }

  #loseCounts(bank: HonestBank): void {
    bank.counts = 'lost';
    bank.reopensOn = this.#day + 2;
    this.#start(bank);
  }

  #nextDay(): void {
    this.#day++;
    this.#bound.nextPeriod();
    for (const granted of this.#granted.values()) granted.today = 0;
    for (const bank of this.#honest) {
      bank.needToday = 0;
      for (const machine of [bank.server, bank.client]) machine.advance(1000 * DAY * this.#day);
    }
  }

  /** Changes a share of the table. Some banks read the change, among faults and attacks, and then the network heals. */
  #runEpoch(): void {
    const { records, loss, restarts } = this.scenario;
    const random = this.#random;
    const changed = Math.ceil(records * random.pick([0, 0.2, 0.2, 1, 1, 1.9]));
    const readers = random.shuffle(this.#honest).slice(random.int(this.#honest.length));
    this.#loss = loss;
    for (const bank of readers) this.#pending.push(() => this.#readExport(bank, changed));
    if (random.chance(restarts)) this.#pending.push(() => this.#start(random.pick(this.#honest)));
    for (let i = 0; i < 4 && this.#replays.length > 0; i++) this.#pending.push(random.pick(this.#replays));
    this.#pending.push(() => this.#guess());
    if (random.chance(0.4)) this.#pending.push(() => this.#lie());
    this.#drain();
    this.#heal();
    this.#guess();
    for (const bank of readers) this.#checkWaiting(bank);
    this.#checkGuessing();
    for (const bank of readers) bank.client.cancel();
  }

  #readExport(bank: HonestBank, digests: number): void {
    const need = oprfCost(digests, BATCH_SIZE);
    bank.tableSize = this.scenario.records;
    bank.need += need;
    bank.needToday += need;
    this.#bound.addExport(`${bank.index}`, bank.tableSize, need);
    this.#execute(bank, bank.server, bank.server.setOwnFigures(bank));
    this.#execute(bank, bank.client, bank.client.request(this.#freshElements(digests)));
  }

  #heal(): void {
    this.#loss = 0;
    for (let timeouts = 0; timeouts < MAX_TIMEOUTS; timeouts++) {
      const waiting = this.#honest.filter(({ client }) => client.status.state !== 'done');
      if (timeouts > 0 && !waiting.some((bank) => this.#isCovered(bank))) return;
      for (const bank of waiting) this.#execute(bank, bank.client, bank.client.tick());
      this.#drain();
      if (waiting.every(({ client }) => client.status.state === 'done')) return;
      for (const bank of this.#honest) this.#execute(bank, bank.server, bank.server.tick());
      this.#drain();
    }
  }

  /** Returns whether all honest servers serve, and f + 1 have had as much need today as a bank, which one bucket holds. */
  #isCovered({ needToday }: HonestBank): boolean {
    const { faults, records } = this.scenario;
    if (this.#honest.some(({ reopensOn }) => this.#day < reopensOn)) return false;
    const witnesses = this.#honest.filter((other) => other.needToday >= needToday);
    return witnesses.length > faults && needToday <= bucketCapacity(records);
  }

  #checkWaiting(bank: HonestBank): void {
    if (bank.needToday === 0 || !this.#isCovered(bank)) return;
    const { lacking } = bank.client.status;
    if (lacking > 0)
      this.#violations.add(`waiting: day ${this.#day}: bank ${bank.index} lacks ${lacking} outputs`);
    this.#coverage['a bank served on the need of others'] ||= this.#honest.some(
      ({ needToday }) => needToday === 0,
    );
    this.#coverage['a bank served after lost counts'] ||= this.#honest[0]!.reopensOn > 0;
  }

  #checkGuessing(): void {
    const { faults, records } = this.scenario;
    const { perPeriod, soFar } = this.#bound;
    const alarm = (what: string) => this.#violations.add(`guessing: day ${this.#day}: ${what}`);
    let evaluations = 0;
    for (const [pair, { today, total }] of this.#granted) {
      if (today > perPeriod) alarm(`${pair} has ${today} evaluations in a day, not at most ${perPeriod}`);
      if (total > soFar) alarm(`${pair} has ${total} evaluations in all, not at most ${soFar}`);
      this.#coverage['more guesses in a day than a bucket holds'] ||= today > bucketCapacity(records);
      evaluations += today;
    }
    const guesses = Math.floor(evaluations / (faults + 1));
    if (guesses > guessBound(3 * faults + 1, faults, perPeriod))
      alarm(`${guesses} guesses exceed the formula`);
  }

  #freshElements(count: number): Uint8Array {
    return new Uint8Array(Uint32Array.from({ length: 8 * count }, () => ++this.#sequence).buffer);
  }

  /** Delivers a message of a Byzantine bank at once. */
  #inject(bank: HonestBank, body: OprfMessageBody): void {
    const bytes = signOprfMessage(this.#party(body.client), body);
    this.#execute(bank, bank.server, bank.server.receive(body.client, bytes));
  }

  /** Lets the Byzantine banks empty their buckets and ask for more. Sometimes they save their tokens instead. */
  #guess(): void {
    if (this.#random.chance(0.3)) return;
    for (const bank of this.#honest)
      for (const client of this.#byzantine) {
        const { index: server } = bank;
        const header = { client, server, periodEnd: bank.server.renewsAt / 1000, version: 1 };
        const count = Math.min(bank.server.usage()[client]!.left + 1, OPRF_BATCH_SIZE);
        const blinded = this.#freshElements(count);
        this.#inject(bank, { type: 'request', ...header, sequence: this.#sequence, blinded });
      }
  }

  /** Announces rising false figures to each server, and spends what each step releases. */
  #lie(): void {
    const random = this.#random;
    const step = random.pick([0, this.scenario.records, 2 * this.scenario.records, 2 ** 48]);
    const periodEnd = DAY * (this.#day + random.pick([0, 1, 1, 1, 2]));
    for (const need of [step, 2 * step]) {
      const figures = { periodEnd, need, periodNeed: need, tableSize: need, wantsReply: false };
      for (const bank of this.#honest.filter(() => random.chance(0.8)))
        for (const client of this.#byzantine)
          this.#inject(bank, { type: 'announcement', client, server: bank.index, version: 1, ...figures });
      this.#guess();
    }
  }

  #drain(): void {
    while (this.#pending.length > 0) this.#pending.splice(this.#random.int(this.#pending.length), 1)[0]!();
  }

  #execute(bank: HonestBank, machine: OprfServer | OprfClient, effects: readonly OprfEffect[]): void {
    for (const effect of effects) {
      if (effect.type === 'persist') bank.counts = effect.counts;
      if (effect.type === 'job')
        this.#execute(bank, machine, machine.finish(effect.id, simulateJob(effect.job)));
      if (effect.type === 'send') this.#send(bank.index, effect.to, effect.bytes);
    }
  }

  #send(from: number, to: number, bytes: Uint8Array): void {
    const body = oprfBodyOf(bytes)!;
    const receiver = this.#honest[to];
    if (!receiver) {
      if (body.type === 'answer')
        this.#countGrant(`bank ${to} at server ${from}`, body.evaluated.length / 32);
      return;
    }
    const deliver = () => {
      const machine = isOprfRequest(bytes) ? receiver.server : receiver.client;
      this.#execute(receiver, machine, machine.receive(from, bytes));
    };
    this.#coverage['a refill notice'] ||= body.type === 'refill';
    if (body.type === 'announcement') this.#replays.push(deliver);
    if (!this.#random.chance(this.#loss)) this.#pending.push(deliver);
  }

  #countGrant(pair: string, count: number): void {
    const { today, total } = this.#granted.get(pair) ?? { today: 0, total: 0 };
    this.#granted.set(pair, { today: today + count, total: total + count });
  }
}

function drawBudgetScenario(seed: number): BudgetScenario {
  const random = new Random(seed);
  return {
    seed,
    faults: random.chance(0.1) ? 2 : 1,
    days: 3 + random.int(3),
    records: random.pick([10, 40, 60]),
    loss: random.pick([0, 0.1, 0.5]),
    restarts: random.pick([0, 0.3, 0.6]),
    lossDay: random.chance(0.3) ? random.int(2) : null,
  };
}

/** Creates the campaign. */
export async function budgetCampaign() {
  const { suite, keysOf } = (await loadCryptography())();
  const consortia = new Map<number, Consortium>();
  function consortiumOf(faults: number): Consortium {
    const ids = Array.from({ length: 3 * faults + 1 }, (_, i) => `bank-${i}`);
    const terms = { name: 'budget', ids, faults, schema: SCHEMA, oprf: {} };
    if (!consortia.has(faults))
      consortia.set(
        faults,
        createConsortium({ ...terms, suite, keys: ids.map((id) => keysOf(id)), random: new Random(1) }),
      );
    return consortia.get(faults)!;
  }
  return {
    draw: drawBudgetScenario,
    run: (scenario) => new BudgetRun(scenario, consortiumOf(scenario.faults), suite.identity).run(),
    *smaller(scenario) {
      if (scenario.days > 1) yield { ...scenario, days: scenario.days - 1 };
      if (scenario.lossDay !== null) yield { ...scenario, lossDay: null };
      if (scenario.loss > 0) yield { ...scenario, loss: 0 };
      if (scenario.restarts > 0) yield { ...scenario, restarts: 0 };
    },
    maxShrinkRuns: 20,
    minCoverage: {
      'a refill notice': 0.3,
      'a bank served on the need of others': 0.3,
      'a bank served after lost counts': 0.1,
      'more guesses in a day than a bucket holds': 0.3,
    },
  } satisfies Campaign<BudgetScenario>;
}
