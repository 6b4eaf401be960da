/**
 * Real OPRF servers and clients on a network that reorders and loses messages, for runs of many days. Signatures and
 * group arithmetic are simulated; the campaign of epochs runs the real ones.
 */

import { bucketCapacity, DAY_MS, guessBound } from '../../../src/consortium/manifest/oprf-terms.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { OprfClient } from '../../../src/protocol/bank/oprf/client.js';
import type { OprfEffect, OprfJob, OprfJobResult } from '../../../src/protocol/bank/oprf/effects.js';
import {
  isOprfRequest,
  OPRF_BATCH_SIZE,
  oprfCost,
  signOprfMessage,
} from '../../../src/protocol/bank/oprf/messages.js';
import { OprfServer } from '../../../src/protocol/bank/oprf/server.js';
import { oprfBodyOf } from '../../../src/sim/network/message-reader.js';
import { type Consortium, createConsortium } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { loadCryptography } from '../nodes/cryptography.js';

const fields = { account: { type: 'integer' }, balance: { type: 'integer' } } as const;
const schema = defineSchema({ name: 'accounts', version: 1, absence: 'abstain', key: ['account'], fields });
const { suite, keysOf } = (await loadCryptography())();
/** The timeouts that a client may need on a healed network, where Byzantine servers are silent. */
const MAX_TIMEOUTS = 3;
/** The true time of the first day. It leaves room for clocks that are set back. */
const START = 1000 * DAY_MS;

/** Returns a result of the right size for a job, without any group arithmetic. */
function simulateJob(job: OprfJob): OprfJobResult {
  if (job.type === 'evaluate')
    return { type: 'evaluate', evaluation: { evaluated: job.blinded, proof: new Uint8Array(64) } };
  const { inputs, seed } = job.batch;
  if (job.type === 'combine') return { type: 'combine', elements: inputs, outputs: inputs, culprits: [] };
  const blinded = new Uint8Array(32 * oprfCost(inputs.length / 32));
  blinded.set(seed);
  return { type: 'blind', blinded };
}

/** An honest bank's machines and storage. */
interface HonestBank {
  server: OprfServer;
  client: OprfClient;
  counts: Uint8Array;
  readonly startDay: number;
}

/** A consortium of 3f + 1 banks, of which the last f are Byzantine: they serve nobody, and guess. */
export class BudgetConsortium {
  readonly faults: number;
  readonly honest: HonestBank[] = [];
  day = 0;
  /** The share of messages that are lost before the first timeout. */
  loss = 0;
  /** The evaluations that the Byzantine banks have received from each honest server. */
  readonly granted: number[];
  readonly #random: Random;
  readonly #pending: (() => void)[] = [];
  #consortium: Consortium;
  #isHealed = true;
  #sequence = 0;

  constructor(
    readonly allowances: readonly number[],
    seed = 1,
  ) {
    this.faults = (allowances.length - 1) / 3;
    this.granted = Array(2 * this.faults + 1).fill(0);
    this.#random = new Random(seed).fork('network');
    this.#consortium = this.#create();
    for (const bank of this.granted.keys()) this.restart(bank, null);
  }

  /** The guesses that the evaluations so far can confirm. Each needs f + 1 honest servers. */
  get guesses(): number {
    return Math.floor(this.granted.reduce((sum, count) => sum + count) / (this.faults + 1));
  }

  /** The bound on guesses that the notice states for the days so far. */
  get bound(): number {
    return guessBound(this.allowances, this.faults, this.day);
  }

  /** The guesses that one server adds to the bound when it starts with full buckets. */
  get guessesPerRefill(): number {
    const tokens = this.allowances.slice(-this.faults).reduce((sum, each) => sum + bucketCapacity(each), 0);
    return Math.ceil(tokens / (this.faults + 1));
  }

  /** Starts a bank from these counts, with a wall clock that is wrong by `skewDays`. */
  restart(bank: number, counts: Uint8Array | null = this.honest[bank]!.counts, skewDays = 0): void {
    const party = { ...this.#party(bank), now: START + (this.day + skewDays) * DAY_MS };
    const server = new OprfServer({ ...party, share: this.#consortium.shares![bank]!, counts });
    this.honest[bank] = {
      server,
      client: new OprfClient(party),
      counts: server.counts(),
      startDay: this.day,
    };
  }

  /** Makes a successor manifest that keeps the OPRF key. Every bank must then be restarted. */
  succeed(): void {
    this.#consortium = this.#create(this.#consortium);
  }

  nextDay(): void {
    this.day++;
    for (const { server, startDay } of this.honest) server.advance((this.day - startDay) * DAY_MS);
  }

  /** Lets a bank request so many new outputs in place of its last export, and returns whether it obtains them. */
  obtain(bank: number, outputs: number): boolean {
    const { client } = this.honest[bank]!;
    client.cancel();
    this.#isHealed = false;
    this.#execute(bank, client, client.request(this.#freshElements(outputs)));
    this.#drain();
    this.#isHealed = true;
    return this.#retry(bank);
  }

  /** Lets the operators follow the advice of a bank that is short, and returns whether it then obtains its outputs. */
  remedy(bank: number): boolean {
    const { short, shortfall } = this.honest[bank]!.client.status;
    for (const index of short) {
      const { server } = this.honest[index]!;
      this.#execute(index, server, server.topUp(bank, shortfall));
    }
    return this.#retry(bank);
  }

  /** Lets the Byzantine banks empty their buckets, and ask for one evaluation more. */
  guess(): void {
    for (const [index, { server }] of this.honest.entries())
      for (let client = this.honest.length; client < this.allowances.length; client++)
        for (let left = 1; left > 0;) {
          left = server.usage()[client]!.left;
          const blinded = this.#freshElements(Math.min(Math.max(1, left), OPRF_BATCH_SIZE));
          const request = { client, server: index, version: 1, sequence: this.#sequence, blinded };
          const bytes = signOprfMessage(this.#party(client), { type: 'request', ...request });
          this.#execute(index, server, server.receive(client, bytes));
        }
  }

  #create(before?: Consortium): Consortium {
    const ids = this.allowances.map((_, i) => `bank-${i}`);
    const terms = { name: `from day ${this.day}`, ids, faults: this.faults, schema, before };
    const oprf = { allowances: this.allowances };
    return createConsortium({
      ...terms,
      oprf,
      suite,
      keys: ids.map((id) => keysOf(id)),
      random: new Random(1),
    });
  }

  #party(bank: number) {
    const { manifest, secrets } = this.#consortium;
    return { manifest, bank, secrets: secrets[bank]!, identity: suite.identity };
  }

  #retry(bank: number): boolean {
    const { client } = this.honest[bank]!;
    for (let timeouts = 0; timeouts < MAX_TIMEOUTS && client.status.state !== 'done'; timeouts++) {
      this.#execute(bank, client, client.tick());
      this.#drain();
    }
    return client.status.state === 'done';
  }

  #freshElements(count: number): Uint8Array {
    const words = new Uint32Array(8 * count);
    for (let i = 0; i < count; i++) words[8 * i] = ++this.#sequence;
    return new Uint8Array(words.buffer);
  }

  #drain(): void {
    while (this.#pending.length > 0) this.#pending.splice(this.#random.int(this.#pending.length), 1)[0]!();
  }

  #execute(bank: number, machine: OprfServer | OprfClient, effects: readonly OprfEffect[]): void {
    for (const effect of effects) {
      if (effect.type === 'persist') this.honest[bank]!.counts = effect.counts;
      if (effect.type === 'job')
        this.#execute(bank, machine, machine.finish(effect.id, simulateJob(effect.job)));
      if (effect.type === 'send') this.#send(bank, effect.to, effect.bytes);
    }
  }

  #send(from: number, to: number, bytes: Uint8Array): void {
    const receiver = this.honest[to];
    if (!receiver) {
      const body = oprfBodyOf(bytes)!;
      if (body.type === 'answer') this.granted[from]! += body.evaluated.length / 32;
    } else if (this.#isHealed || !this.#random.chance(this.loss)) {
      const machine = isOprfRequest(bytes) ? receiver.server : receiver.client;
      this.#pending.push(() => this.#execute(to, machine, machine.receive(from, bytes)));
    }
  }
}
