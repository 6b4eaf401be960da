import { describe, expect, it } from 'vitest';
import { Client, type ClientOptions, type ClientOutput } from '../../../src/replication/client/client.js';
import {
  type ClientRequest,
  decodeRequest,
  encodeReply,
  type ReplyAnswer,
} from '../../../src/replication/log/messages.js';
import {
  BATCH_SIZE,
  BATCH_WINDOW,
  batchDigest,
  type SignedBatch,
} from '../../../src/replication/operations/operation.js';
import { encodeOutcomes, type OperationOutcome } from '../../../src/replication/operations/outcome.js';
import { tally } from '../../../src/sim/replication/payments.js';
import { codeOf } from '../../code-of.js';
import { AUTHENTICATORS } from '../operations-fixture.js';

const DONE: OperationOutcome = { type: 'done', value: new Uint8Array(0) };
const FAILED: OperationOutcome = { type: 'failed', code: 'overdrawn' };

/** A client of bank 0 among four replicas, of which one may be Byzantine, with everything that it has sent and reported. */
class Harness {
  readonly log: Uint8Array[] = [];
  readonly sent: { readonly to: number; readonly request: ClientRequest }[] = [];
  readonly outputs: ClientOutput[] = [];
  client: Client;

  constructor(private readonly options: Partial<ClientOptions> = {}) {
    this.client = this.#make();
  }

  #make(): Client {
    const authenticator = AUTHENTICATORS[0]!;
    const fixed = { bank: 0, replicas: 4, maxByzantine: 1, home: null, authenticator, delay: 0 };
    return new Client({ ...fixed, ...this.options, log: this.log });
  }

  step(input: Parameters<Client['step']>[0]): this {
    const { persist, send, output } = this.client.step(input);
    this.log.push(...persist);
    for (const { to, bytes } of send) this.sent.push({ to, request: decodeRequest(bytes) });
    this.outputs.push(...output);
    return this;
  }

  restart(): this {
    this.client = this.#make();
    this.sent.length = 0;
    return this.step({ type: 'start' });
  }

  submit(ticket: number, count = 1, atomic = true): this {
    const operations = Array.from({ length: count }, (_, i) => tally(`${ticket}/${i}`));
    return this.step({ type: 'submit', ticket, operations, atomic });
  }

  /** The last batch that was submitted to anybody. */
  get batch(): SignedBatch {
    const submits = this.sent.flatMap(({ request }) => (request.type === 'submit' ? [request.batch] : []));
    return submits.at(-1)!;
  }

  answer(from: number, answer: ReplyAnswer, leader: number | null = 2): this {
    const { bank, number } = this.batch.batch;
    return this.step({ type: 'reply', from, bytes: encodeReply({ bank, number, leader, answer }) });
  }

  executed(from: number, outcomes: readonly OperationOutcome[], digest = batchDigest(this.batch)): this {
    return this.answer(from, { type: 'executed', digest, outcomes: encodeOutcomes(outcomes) });
  }
}

describe('a client', () => {
  it('believes what f + 1 replicas say alike, and no one of them alone, however often it says it', () => {
    const harness = new Harness().submit(7);
    harness.executed(0, [FAILED]).executed(0, [FAILED]).executed(0, [FAILED]).executed(1, [DONE]);
    expect(harness.outputs).toEqual([]);
    harness.executed(3, [DONE]);
    expect(harness.outputs).toEqual([{ type: 'executed', ticket: 7, outcomes: [DONE] }]);
    expect(harness.executed(2, [DONE]).outputs).toHaveLength(1);
  });

  it('believes its own replica alone', () => {
    const harness = new Harness({ home: 3 }).submit(7);
    expect(harness.sent.map(({ to }) => to)).toEqual([3]);
    expect(harness.executed(1, [FAILED]).outputs).toEqual([]);
    expect(harness.executed(3, [DONE]).outputs).toHaveLength(1);
  });

  it('sends to one and asks f more, then to all, and learns who leads', () => {
    const harness = new Harness().submit(1);
    expect(harness.sent.map(({ to, request }) => [to, request.type])).toEqual([
      [0, 'submit'],
      [1, 'watch'],
    ]);
    harness.answer(0, { type: 'forwarded' }, 2).step({ type: 'timer', id: 'client/retry/1' });
    expect(harness.sent.slice(2).map(({ to, request }) => [to, request.type])).toEqual([
      [2, 'submit'],
      [3, 'submit'],
      [0, 'submit'],
      [1, 'submit'],
    ]);
    expect(harness.submit(2).sent.at(-2)!.to).toBe(2);
  });

  it('sends the same batch under the same number after a restart, and uses no number twice', () => {
    const harness = new Harness().submit(1).submit(2).executed(1, [DONE]).executed(2, [DONE]);
    harness.restart();
    expect(harness.batch.batch).toMatchObject({ number: 1, operations: [tally('1/0')] });
    expect(harness.submit(3).batch.batch.number).toBe(3);
    harness.log.splice(0, Number.POSITIVE_INFINITY, ...harness.client.compact());
    expect(harness.restart().client.waiting).toBe(2);
    expect(harness.submit(4).batch.batch.number).toBe(4);
  });

  it('says so when its number was used for something else', () => {
    const harness = new Harness().submit(1);
    harness.executed(1, [DONE], new Uint8Array(32)).executed(2, [DONE], new Uint8Array(32));
    expect(harness.outputs).toEqual([{ type: 'number-taken', ticket: 1 }]);
    expect(new Harness({ after: 41 }).submit(1).batch.batch.number).toBe(42);
  });

  it('uses up the number of what nobody takes, before it calls it refused', () => {
    const harness = new Harness().submit(1);
    const refused = { type: 'refused', code: 'unknown-schema' } as const;
    harness.answer(1, refused).answer(2, refused);
    expect(harness.outputs).toEqual([]);
    expect(harness.batch.batch).toMatchObject({ number: 1, operations: [] });
    expect(harness.restart().executed(1, []).executed(2, []).outputs).toEqual([
      { type: 'refused', ticket: 1, code: 'unknown-schema' },
    ]);
  });

  it('waits for who is busy, and sends no more than a window at once', () => {
    const harness = new Harness().submit(1);
    for (const from of [0, 1, 2, 3]) harness.answer(from, { type: 'refused', code: 'busy' });
    expect(harness.outputs).toEqual([]);
    for (let ticket = 2; ticket <= 2 * BATCH_WINDOW; ticket++) harness.submit(ticket);
    expect(harness.batch.batch.number).toBe(BATCH_WINDOW);
    expect(harness.submit(999).outputs).toEqual([{ type: 'refused', ticket: 999, code: 'busy' }]);
  });

  it('puts what stands alone into one batch, and gives each submission its own outcomes', () => {
    const harness = new Harness({ delay: 10 }).submit(1, 2, false).submit(2, 1, false);
    expect(harness.sent).toEqual([]);
    harness.step({ type: 'timer', id: 'client/delay' });
    expect(harness.batch.batch.operations).toHaveLength(3);
    harness.executed(1, [DONE, FAILED, DONE]).executed(2, [DONE, FAILED, DONE]);
    expect(harness.outputs.map((event) => (event.type === 'executed' ? event.outcomes : null))).toEqual([
      [DONE, FAILED],
      [DONE],
    ]);
  });

  it('refuses what no batch has room for, and ignores what is no reply', () => {
    const harness = new Harness();
    expect(codeOf(() => harness.submit(1, 0))).toBe('SUBMISSION_TOO_LARGE');
    expect(codeOf(() => harness.submit(1, BATCH_SIZE + 1))).toBe('SUBMISSION_TOO_LARGE');
    const large = { ...tally('x'), payload: new Uint8Array(1 << 16) };
    const submission = { ticket: 1, operations: [large, large], atomic: true };
    expect(codeOf(() => harness.step({ type: 'submit', ...submission }))).toBe('SUBMISSION_TOO_LARGE');
    harness.submit(2);
    for (const bytes of [new Uint8Array(0), Uint8Array.of(255), new Uint8Array(1000)])
      harness.step({ type: 'reply', from: 1, bytes });
    expect(harness.outputs).toEqual([]);
  });
});
