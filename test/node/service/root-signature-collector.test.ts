import { mkdirSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { encode, u53 } from '../../../src/crypto/encoding/encoding.js';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import { epochFolder } from '../../../src/node/ledger/files.js';
import { RootSignatureCollector } from '../../../src/node/reconciliation/root-signature-collector.js';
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

beforeEach(() => {
  folder = new Folder();
  nowMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
});
afterEach(() => {
  vi.restoreAllMocks();
  onRefused.mockClear();
  running.clear();
  folder.remove();
});

const fileOf = (bank: number): string => signersPathOf(epochFolder(folder.at(`${bank}`), 0));
const savedAt = (bank: number) => readSignatures(manifest, fileOf(bank));

/** Starts a bank's collector. Every peer looks linked, as a Byzantine one that withholds its signature does. */
function start(index: number): RootSignatureCollector {
  mkdirSync(folder.at(`${index}`), { recursive: true });
  const collector = new RootSignatureCollector({
    manifest,
    index,
    suite,
    results: folder.at(`${index}`),
    firstEpoch: 0,
    sign: (sealed) => signRoot(manifest, sealed, index, secrets[index]!, suite),
    history: async () => [encode(sealedEpochCodec(manifest.size), { seal })],
    linked: () => BANKS.filter((bank) => bank !== index),
    send: (to, frame) => running.get(to)?.receive(index, decodeFrame(frame).message),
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
