/** Two pair sessions with their durable records, joined by a link that the test controls. */

import { defaultSuite } from '../../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../../src/crypto/bls/load.js';
import { defineSchema } from '../../../../src/index.js';
import {
  PairSession,
  type PairSessionOptions,
  type PairStep,
} from '../../../../src/matching/core/pair/session.js';
import type { BookRow, ManualAction, PairInput } from '../../../../src/matching/core/types.js';
import { createTestManifest } from '../../../../src/sim/simulate/test-manifest.js';

export const schema = defineSchema({
  name: 'payments',
  version: 1,
  fields: {
    counterparty: { type: 'string' },
    reference: { type: 'string' },
    amount: { type: 'integer' },
    note: { type: 'string', optional: true },
  },
  matching: {
    counterparty: 'counterparty',
    amount: 'amount',
    local: ['note'],
    mirror: { amount: 'negate' },
    passes: [{ key: ['reference'], tolerance: { amount: { absolute: '1' } } }],
  },
});

export const suite = defaultSuite(await loadBls());

/** The names are not in order, so that a bank's index and its side differ. */
export const four = await createTestManifest({
  banks: ['west', 'east', 'north', 'south'],
  schema,
  seed: 1,
});
export const two = await createTestManifest({ banks: ['west', 'east'], schema, seed: 2 });

const FIELDS = schema.fields.map(({ name }) => name);

/** Returns the values of a row in the order of the schema. */
export const values = (row: Record<string, string | bigint | null>) =>
  FIELDS.map((name) => row[name] ?? null);

/** Returns a bank's input from the amount of each reference. The id of a row is `id-` and its reference. */
export function input(
  counterparty: string,
  amounts: Record<string, number>,
  manual: readonly ManualAction[] = [],
): PairInput {
  const rows = Object.entries(amounts).map(
    ([reference, amount]): BookRow => ({
      id: `id-${reference}`,
      counterparty,
      values: values({ counterparty, reference, amount: BigInt(amount), note: 'local-note' }),
    }),
  );
  return { rows, manual };
}

/** One bank of a pair, with its disk and the messages that it has sent and that are still on their way. */
export class Party {
  session: PairSession;
  readonly options: PairSessionOptions;
  readonly records: Uint8Array[] = [];
  readonly sent: Uint8Array[] = [];
  inFlight: Uint8Array[] = [];

  constructor(index: number, options: Partial<PairSessionOptions> = {}, consortium = two) {
    this.options = {
      manifest: consortium.manifest,
      suite,
      index,
      secrets: consortium.secrets[index]!,
      counterparty: 1 - index,
      period: 1,
      previous: null,
      ...options,
    };
    this.session = new PairSession(this.options);
  }

  start(rows: PairInput): this {
    this.carryOut(this.session.start(rows));
    return this;
  }

  receive(message: Uint8Array): PairStep {
    return this.carryOut(this.session.receive(message));
  }

  retry(): PairStep {
    return this.carryOut(this.session.retry());
  }

  /** Loses all memory and all messages on their way, and resumes from the records. */
  crash(): void {
    this.inFlight = [];
    this.session = new PairSession(this.options);
    this.carryOut(this.session.restore(this.records));
  }

  /** Delivers this bank's next message, and returns whether there was one. */
  deliverTo(other: Party): boolean {
    const message = this.inFlight.shift();
    if (message) other.receive(message);
    return message !== undefined;
  }

  private carryOut(step: PairStep): PairStep {
    this.records.push(...step.persist);
    this.sent.push(...step.send);
    this.inFlight.push(...step.send);
    return step;
  }
}

/** Delivers messages in turn until there are none, or `most` were delivered. Returns their number. */
export function deliver(a: Party, b: Party, most = Number.POSITIVE_INFINITY): number {
  let count = 0;
  for (let turn = 0; count < most && a.inFlight.length + b.inFlight.length > 0; turn++)
    if (turn % 2 === 0 ? a.deliverTo(b) : b.deliverTo(a)) count++;
  return count;
}

/** Delivers all messages, and lets the timers of both banks expire a few times. */
export function settle(a: Party, b: Party): void {
  for (let round = 0; round < 8; round++) {
    deliver(a, b);
    a.retry();
    b.retry();
  }
  deliver(a, b);
}
