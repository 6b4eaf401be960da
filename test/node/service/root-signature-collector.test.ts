import { mkdirSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { decode, encode, u53 } from '../../../src/crypto/encoding/encoding.js';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import {
  RootSignatureCollector,
  rootSignatureCodec,
} from '../../../src/node/reconciliation/root-signature-collector.js';
import { epochFolder } from '../../../src/node/storage/result-folders.js';
import { signRoot } from '../../../src/protocol/seal/receipts/cose.js';
import { ReceiptIssuer } from '../../../src/protocol/seal/receipts/issuer.js';
import { executorsOf } from '../../../src/protocol/seal/seal.js';
import { sealedEpochCodec } from '../../../src/protocol/seal/sealed-epoch.js';
import { readSignatures, signersPathOf } from '../../../src/report/files/tree-file.js';
import { Folder } from '../../cli/folder.js';
import { consortium, Net } from '../../protocol/fixtures/network.js';

// Six banks with f = 1 have a quorum of four, and only four executors.
const fixture = await consortium(6, 1, { parameters: { statistics: 'none' } });
const { manifest, secrets, suite } = fixture;
const { seal, outcome } = new Net(fixture).start().run().output(0, 'sealed')[0]!;
const BANKS = [...manifest.banks.keys()];

let folder: Folder;
let nowMs: number;
const running = new Map<number, RootSignatureCollector>();
const onRefused = vi.fn();
let sent: { from: number; to: number; isRequest: boolean }[];
let isLost: (from: number, to: number) => boolean;
/** The bank whose links are down. */
let unlinked: number | null;

beforeEach(() => {
  folder = new Folder();
  nowMs = 0;
  sent = [];
  isLost = () => false;
  unlinked = null;
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
});
afterEach(() => {
  vi.restoreAllMocks();
  onRefused.mockClear();
  running.clear();
  folder.remove();
});

const fileOf = (bank: number, epoch = 0): string => signersPathOf(epochFolder(folder.at(`${bank}`), epoch));
const savedAt = (bank: number, epoch = 0) => readSignatures(manifest, fileOf(bank, epoch));
const requests = () => sent.filter(({ isRequest }) => isRequest);

/** Starts a bank's collector. A peer that does not run looks linked, like a Byzantine one that withholds its signature. */
function start(index: number): RootSignatureCollector {
  mkdirSync(folder.at(`${index}`), { recursive: true });
  const collector = new RootSignatureCollector({
    manifest,
    index,
    suite,
    results: folder.at(`${index}`),
    firstEpoch: 0,
    sign: (sealed) => signRoot(manifest, sealed, index, secrets[index]!, suite),
    history: async (epoch) => [
      encode(sealedEpochCodec(manifest.size), { seal: { ...seal, header: { ...seal.header, epoch } } }),
    ],
    linked: () => BANKS.filter((bank) => bank !== index && bank !== unlinked && index !== unlinked),
    send(to, frame) {
      const { message } = decodeFrame(frame);
      sent.push({ from: index, to, isRequest: !decode(rootSignatureCodec, message).signature });
      if (!isLost(index, to)) running.get(to)?.receive(index, message);
    },
    wake() {},
    onRefused,
    onFailure(error) {
      throw error;
    },
  });
  running.set(index, collector);
  return collector;
}

/** Gives the collectors ten turns, which together take ten seconds and ten times Δ. */
async function run(): Promise<void> {
  for (let turn = 0; turn < 10; turn++) {
    for (const collector of running.values()) await collector.tick(1);
    nowMs += 1000 + manifest.parameters.delta;
  }
}

/** Gives some collectors enough turns to verify all that they receive, while no time passes. */
async function settle(next: number, banks = [...running.keys()]): Promise<void> {
  for (let turn = 0; turn <= manifest.size; turn++)
    for (const bank of banks) await running.get(bank)!.tick(next);
}

/** Starts collectors a minute before the first seal, so that their links are not new. */
async function startEarly(banks = BANKS): Promise<void> {
  for (const bank of banks) start(bank);
  await settle(0);
  nowMs += 60_000;
}

it.each([0, 1])('each signature is sent once and none is requested, with %i banks silent', async (silent) => {
  await startEarly(BANKS.slice(silent));
  await settle(1);
  await run();
  expect(requests()).toEqual([]);
  expect(sent).toHaveLength(running.size * (manifest.size - 1));
});

it('a bank without a quorum requests the missing signatures after one second', async () => {
  await startEarly();
  isLost = (from, to) => to === 0 && from > 2;
  await settle(1);
  isLost = () => false;
  nowMs += 999;
  await settle(1);
  expect(requests()).toEqual([]);
  nowMs += 1;
  await settle(1);
  expect(requests()).toEqual([3, 4, 5].map((to) => ({ from: 0, to, isRequest: true })));
  expect(savedAt(0)).toHaveLength(manifest.size);
});

it('the pause between unanswered requests doubles up to 32 seconds', async () => {
  await startEarly([0]);
  const times = [];
  for (let second = 0; second < 100; second++) {
    sent = [];
    await settle(1);
    if (requests().length > 0) times.push(second);
    nowMs += 1000;
  }
  expect(times).toEqual([1, 2, 4, 8, 16, 32, 64, 96]);
});

it('ten epochs in one second all get a quorum, although a bank withholds and signatures are lost', async () => {
  await startEarly(BANKS.slice(0, -1));
  const epochs = [...Array(10).keys()];
  for (const epoch of epochs) {
    isLost = (_, to) => to === 0 && epoch === 0;
    await settle(epoch + 1);
    nowMs += 100;
  }
  expect(epochs.filter((epoch) => savedAt(0, epoch).length < manifest.quorum)).toEqual([]);
});

it('a slow bank gets its signatures although the others have left before it seals', async () => {
  await startEarly();
  await settle(1, BANKS.slice(1));
  for (const bank of BANKS.slice(1)) running.get(0)!.onDeparted(bank);
  nowMs += 10_000;
  await settle(1, [0]);
  expect(savedAt(0)).toHaveLength(manifest.size);
});

it.each(['reconnects', 'restarts'])(
  'a bank that %s just after a seal gets its signatures before the others leave',
  async (event) => {
    await startEarly();
    unlinked = 0;
    await settle(0, [0]);
    await settle(1, BANKS.slice(1));
    nowMs += manifest.parameters.delta / 2;
    unlinked = null;
    if (event === 'restarts') start(0);
    await settle(1);
    expect(running.get(1)!.isPending(1)).toBe(true);
    expect(savedAt(0)).toHaveLength(manifest.size);
  },
);

it('a bank that seals long after its restart gets the signatures of the banks that waited for it', async () => {
  const waiting = [1, 2, 3];
  await startEarly(waiting);
  await settle(1);
  start(0);
  for (let second = 0; second < 10; second++) {
    await settle(0, [0]);
    await settle(1, waiting);
    nowMs += 1000;
  }
  await settle(1);
  nowMs += manifest.parameters.delta;
  for (const bank of waiting) if (!running.get(bank)!.isPending(1)) running.delete(bank);
  await run();
  expect(savedAt(0)).toHaveLength(manifest.quorum);
});

it('a flood of requests gets one answer a second, and delays no answer to another bank', async () => {
  const collector = start(0);
  await settle(1);
  sent = [];
  for (const from of [1, 1, 2, 1, 1]) {
    collector.receive(from, encode(rootSignatureCodec, { epoch: 0, signature: null }));
    await collector.tick(1);
    nowMs += 250;
  }
  expect(sent.filter(({ isRequest }) => !isRequest).map(({ to }) => to)).toEqual([1, 2, 1]);
});

it('every bank can issue receipts although f executors are silent', async () => {
  const [silent] = executorsOf(seal.header, manifest.executors);
  for (const bank of BANKS) if (bank !== silent) start(bank);
  await run();
  for (const [bank, collector] of running) {
    expect(() => new ReceiptIssuer({ manifest, seal, ...outcome! }, savedAt(bank), suite)).not.toThrow();
    expect(collector.isPending(1)).toBe(false);
  }
});

it('a bank keeps its links open until it has a quorum of signatures', async () => {
  const first = start(0);
  for (const bank of [1, 2]) start(bank);
  await run();
  expect([savedAt(0).length, first.isPending(1)]).toEqual([manifest.quorum - 1, true]);
  start(3);
  await run();
  expect([savedAt(0).length, first.isPending(1)]).toEqual([manifest.quorum, false]);
});

it('a bank that has lost its signatures collects them again', async () => {
  for (const bank of BANKS) start(bank);
  await run();
  rmSync(fileOf(0));
  start(0);
  await run();
  expect(savedAt(0)).toHaveLength(manifest.size);
});

it('only one signature of a flooding bank is verified', async () => {
  const collector = start(0);
  const forged = Uint8Array.of(...encode(u53, 0), 1, ...new Uint8Array(64));
  for (let i = 0; i < 20; i++) {
    collector.receive(1, forged);
    await collector.tick(1);
  }
  collector.receive(2, forged.subarray(0, -1));
  expect(onRefused.mock.calls).toEqual([
    [1, 'ROOT_SIGNATURE_INVALID'],
    [2, 'ROOT_SIGNATURE_MALFORMED'],
  ]);
  expect(savedAt(0).map(({ bank }) => bank)).toEqual([0]);
});
