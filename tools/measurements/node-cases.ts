// Measures what whole nodes send, for nodes.ts and for the test of its table.

import { decodeFrame } from '../../src/host/transport/channels.js';
import { defineSchema } from '../../src/index.js';
import { Bank } from '../../src/protocol/bank/bank.js';
import { grouped } from '../../src/report/text/numbers.js';
import { createTestConsortium } from '../../src/testing/index.js';
import { SimulatedNetwork } from '../../src/testing/network.js';
import { printHeader, printRow } from './markdown.js';

/** The time that every message takes. It is half of the default Δ, so a wait of Δ counts as two delays. */
const LATENCY_MS = 500;
/** The time after the start in which nodes link, and exchange their first statuses. */
const START_MS = 8000;
/** The time after the last seal in which messages still count towards the epoch. */
const AFTER_SEAL_MS = 6000;
const MINUTE_MS = 60_000;
const RECORDS = 20;

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
});

/** The frames that have been sent in the current measurement. */
let frames: Uint8Array[] = [];
/** The banks that send nothing, because they are mute or down. */
const silent = new Set<string>();
let nextLeader = 0;
let isStarting = true;

/**
 * Wraps methods of the network and of the banks, because `concordat/testing` exposes neither its frames nor the next leader.
 * Returns a function that restores them.
 */
function observeNodes(): () => void {
  const { add, latency } = SimulatedNetwork.prototype;
  // Links are fast while nodes start, so that their requests for history end before any measurement.
  SimulatedNetwork.prototype.latency = () => (isStarting ? 1 : LATENCY_MS);

  SimulatedNetwork.prototype.add = function (endpoint) {
    const send = endpoint.send.bind(endpoint);
    endpoint.send = (to, frame) => {
      if (!silent.has(endpoint.membership.bank)) send(to, frame);
    };
    this.onSend = ({ bytes }) => frames.push(bytes);
    add.call(this, endpoint);
  };

  const { step } = Bank.prototype;
  Bank.prototype.step = function (input) {
    const effects = step.call(this, input);
    if (effects.output.some(({ type }) => type === 'sealed')) nextLeader = this.next.schedule[0]!;
    return effects;
  };

  return () => {
    Object.assign(SimulatedNetwork.prototype, { add, latency });
    Bank.prototype.step = step;
  };
}

/** Prints the frames of the current measurement as one row. */
function printTraffic(size: number, name: string, delays: number | null): void {
  const groups = [frames, frames.filter((frame) => decodeFrame(frame).channel === 'start-barrier')];
  const messages = groups.map((group) => group.length);
  const bytes = groups.map((group) => group.reduce((sum, frame) => sum + frame.length, 0));
  printRow([size, name, delays ?? '–', ...[...messages, ...bytes].map(grouped)]);
}

/** Runs one consortium through all cases, and prints a row for each. */
async function measureConsortium(size: number): Promise<void> {
  const banks = Array.from({ length: size }, (_, i) => `bank-${String(i).padStart(3, '0')}`);
  let isDisputed = false;
  const records = (bank: string) =>
    Array.from({ length: RECORDS }, (_, account) => ({
      account,
      balance: isDisputed && account === 0 ? 1 + (banks.indexOf(bank) % 2) : 0,
    }));
  /** The banks that have sealed the current epoch as one of its inputs. */
  const sealed = new Set<string>();
  let lastSealAt = 0;
  function log(fields: object, event: string): void {
    const { bank, inputs } = fields as { bank: string; inputs: string[] };
    if (event !== 'epoch sealed' || !inputs.includes(bank)) return;
    sealed.add(bank);
    lastSealAt = clock.now.getTime();
  }
  const logger = { debug: log, info: log, warn: log, error: log };
  isStarting = true;
  const nodes = await createTestConsortium({
    banks,
    schema,
    records,
    rows: RECORDS,
    profile: 'shared',
    logger,
  });
  const { clock } = nodes;

  /** Requests an epoch at every honest bank, and returns the delays until the last one has sealed it. */
  async function runEpoch(): Promise<number> {
    const honest = banks.filter((bank) => !silent.has(bank));
    // A request names its minute, so an epoch that begins at the end of one could have two runs.
    while (clock.now.getUTCSeconds() > 50) await clock.advance(1000);
    sealed.clear();
    frames = [];
    const start = clock.now.getTime();
    await Promise.all(honest.map((bank) => nodes.banks[bank]!.requestEpoch()));
    while (!honest.every((bank) => sealed.has(bank))) {
      if (clock.now.getTime() > start + MINUTE_MS)
        throw new Error('an honest bank did not seal, or was left out');
      await clock.advance(LATENCY_MS);
    }
    await clock.advance(AFTER_SEAL_MS);
    return Math.floor((lastSealAt - start) / LATENCY_MS);
  }

  await clock.advance(START_MS);
  isStarting = false;
  await runEpoch();
  printTraffic(size, 'quiet', await runEpoch());

  frames = [];
  await clock.advance(MINUTE_MS);
  printTraffic(size, 'idle minute', null);

  isDisputed = true;
  printTraffic(size, 'one dispute', await runEpoch());
  isDisputed = false;

  silent.add(banks[nextLeader]!);
  printTraffic(size, 'mute leader', await runEpoch());

  // The mute bank is among those that go down, so that no bank catches up during the measurement.
  const followers = banks.filter((bank, i) => i !== nextLeader && !silent.has(bank));
  const faults = Math.floor((size - 1) / 3);
  for (const bank of followers.slice(0, faults - 1)) silent.add(bank);
  for (const bank of silent) nodes.crash(bank);
  while (silent.has(banks[nextLeader]!)) await runEpoch();
  printTraffic(size, '*f* down', await runEpoch());

  for (const bank of banks) nodes.crash(bank);
  await nodes.close();
  silent.clear();
}

/** Prints a Markdown table with all cases for each of these numbers of nodes. */
export async function printNodeTable(sizes: readonly number[]): Promise<void> {
  printHeader([
    'nodes',
    'case',
    'delays to the seal',
    'messages',
    'messages of the start barrier',
    'bytes',
    'bytes of the start barrier',
  ]);
  const restore = observeNodes();
  try {
    for (const size of sizes) await measureConsortium(size);
  } finally {
    restore();
  }
}
