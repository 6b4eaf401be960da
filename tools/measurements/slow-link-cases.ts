/** Runs whole nodes on simulated links of limited rate, for the measurement `slow-links` and its tests. */

import { defineSchema } from '../../src/index.js';
import { createTestConsortium } from '../../src/testing/index.js';
import { SimulatedNetwork } from '../../src/testing/network.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
});

const POLL_MS = 1000;
const LIMIT_MS = 3_600_000;
/** The time after the end in which messages still count, because queued copies of requests are still answered. */
const AFTER_MS = 20_000;

export interface SlowLinkCase {
  readonly task: 'first epoch' | 'new bank' | 'disputes';
  readonly profile: 'private' | 'shared';
  /** The number of banks, without the new one. */
  readonly banks: number;
  readonly rows: number;
  /** The rate of each bank in each direction. */
  readonly kbit: number;
  readonly delta: number;
}

/** Returns the Δ that docs/guides/profile.md advises for a rate in kbit/s, in milliseconds. */
export const advisedDelta = (kbit: number): number => 1000 * Math.ceil(8192 / kbit);

/** Returns the bytes that a task takes, and the warnings of the nodes. It throws if the task never ends. */
export async function runCase({ task, profile, banks: size, rows, kbit, delta }: SlowLinkCase) {
  const banks = Array.from({ length: size }, (_, i) => `bank-${10 + i}`);
  const recordsOf = (bank: string) =>
    Array.from({ length: rows }, (_, account) => ({
      account,
      balance: ((account * 7919) % 100_003) + (task === 'disputes' ? banks.indexOf(bank) % 2 : 0),
    }));
  const warnings = new Map<string, string | undefined>();
  const finished = new Set<string>();
  let bytes = 0;

  function info(fields: object, event: string): void {
    const goal = task === 'new bank' ? 'sealed table fetched' : 'epoch sealed';
    if (event === goal) finished.add((fields as { bank: string }).bank);
  }
  function warn(fields: { reason?: string }, event: string): void {
    info(fields, event);
    warnings.set(event, fields.reason);
  }

  // `concordat/testing` does not expose its network, so this takes it from the first node that joins it.
  const { add } = SimulatedNetwork.prototype;
  SimulatedNetwork.prototype.add = function (endpoint) {
    SimulatedNetwork.prototype.add = add;
    for (const bank of [...banks, 'newcomer']) this.setRate(bank, { up: 125 * kbit, down: 125 * kbit });
    this.onSend = (frame) => {
      if (frame.from !== frame.to) bytes += frame.bytes.length;
    };
    this.add(endpoint);
  };
  const nodes = await createTestConsortium({
    banks,
    schema,
    records: recordsOf,
    rows,
    profile,
    parameters: { delta },
    logger: { debug() {}, info, warn, error: warn },
  });
  const { clock } = nodes;
  try {
    if (task === 'new bank') {
      await nodes.runEpoch();
      bytes = 0;
      await nodes.changeManifest({ add: ['newcomer'] });
    } else await Promise.all(banks.map((bank) => nodes.banks[bank]!.requestEpoch()));
    const deadline = clock.now.getTime() + LIMIT_MS;
    while (!(task === 'new bank' ? ['newcomer'] : banks).every((bank) => finished.has(bank))) {
      if (clock.now.getTime() > deadline) throw new Error(`${task}: unfinished after ${bytes} bytes`);
      await clock.advance(POLL_MS);
    }
    await clock.advance(AFTER_MS);
    return { bytes, warnings };
  } finally {
    for (const bank of Object.keys(nodes.banks)) nodes.crash(bank);
    await nodes.close();
  }
}
