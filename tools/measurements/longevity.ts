// Runs four nodes in one process, on real files and TLS, for many epochs, and checks that the heap and the
// stores do not grow. One bank is offline for three times as many epochs as the others keep, so it must resume
// from a checkpoint.
//
//   node tools/run.mjs tools/measurements/longevity.ts [EPOCHS=1000] [KEPT=20]
import { deepEqual, ok } from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { manifestDocument } from '../../src/consortium/manifest/documents.js';
import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { BankSecrets } from '../../src/crypto/keys/keys.js';
import { openBank } from '../../src/node/bank/open-bank.js';
import type { BankHandle } from '../../src/node/bank/types.js';
import { coreFactory } from '../../src/node/epochs/node.js';
import { keystores } from '../../src/node/service/keyring.js';
import { verifyStore } from '../../src/node/storage/verify-store.js';
import { Bank, type BankCoreOptions } from '../../src/protocol/bank/bank.js';
import type { Effects, Input } from '../../src/protocol/effects/effects.js';
import { readJson } from '../../src/system/input.js';
import { type Facility, findSubstitutesWith } from '../../src/system/platform.js';
import { createConsortium } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';
import { calm } from '../../test/campaign/epochs/calm-scenario.js';
import { datasetsOf } from '../../test/campaign/epochs/inputs.js';
import { reservePort } from '../../test/ports.js';
import { memoryAfterGc } from './memory.js';

const [epochs = 1000, keepEpochs = 20] = process.argv.slice(2).map(Number);
const generated = (epoch: number) => datasetsOf({ ...calm, seed: 1, records: 8, divergence: 0.1 }, epoch);
const suite = defaultSuite(await loadBls());
const ids = ['north', 'south', 'east', 'west'];
const { manifest, secrets } = createConsortium({
  name: 'longevity',
  ids,
  faults: 1,
  schema: generated(0).schema,
  suite,
  random: new Random(1),
  parameters: { statistics: 'none', delta: 100 },
});
const root = mkdtempSync(join(tmpdir(), 'concordat-longevity-'));
const storeOf = (bank: string) => ({ directory: join(root, bank, 'state', 'from-0'), manifest, bank });
const peers: Record<string, string> = {};
for (const bank of ids) peers[bank] = `127.0.0.1:${await reservePort()}`;
const banks: BankHandle[] = [];
/** The ranges of epochs that a bank skipped by resuming from a checkpoint. */
const skips: string[] = [];

/** A protocol core that notes its jumps to a checkpoint, which a node does not log. */
class WatchedBank extends Bank {
  override step(input: Input): Effects {
    const effects = super.step(input);
    for (const output of effects.output) {
      if (output.type === 'skipped') skips.push(`${output.since} to ${output.chain.epoch}`);
    }
    return effects;
  }
}

// A keystore holds only the name of its bank.
const openKeystore = async (file: string) =>
  new BankSecrets(secrets[ids.indexOf((readJson(file) as { crypto: string }).crypto)]!);
const substitutes = new Map<Facility<unknown>, unknown>([
  [keystores, () => openKeystore],
  [coreFactory, (options: BankCoreOptions) => new WatchedBank(options)],
]);
findSubstitutesWith(() => substitutes);

function setUp(bank: string): void {
  const config = {
    bank,
    keys: { keystore: 'keystore.json' },
    listen: peers[bank],
    peers,
    keepEpochs,
    keepResults: keepEpochs,
    minRows: 0,
  };
  const files = {
    'manifest.json': manifestDocument(manifest),
    'keystore.json': { crypto: bank },
    'node.json': config,
  };
  mkdirSync(join(root, bank), { mode: 0o700 });
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(root, bank, name), JSON.stringify(content), { mode: 0o600 });
  }
}

const open = (index: number, writeAheadLog?: 'new') =>
  openBank({
    config: join(root, ids[index]!, 'node.json'),
    records: ({ epoch }) => generated(epoch).datasets[index]!,
    writeAheadLog,
  });

/** Waits until all open banks have reached an epoch. */
async function reach(epoch: number): Promise<void> {
  const end = performance.now() + 120_000;
  while (banks.some((bank) => bank.status().epoch !== epoch)) {
    ok(performance.now() < end, 'the banks are stuck');
    await sleep(10);
  }
}

try {
  ids.forEach(setUp);
  for (const index of ids.keys()) banks.push(await open(index, 'new'));
  const quarters = [0, 1, 2, 3].map(() => ({ heap: 0, store: 0 }));
  for (let epoch = 0; epoch < epochs; epoch++) {
    if (epoch === 5) await banks.pop()!.close();
    if (epoch === 5 + 3 * keepEpochs) banks.push(await open(3));
    await reach(epoch);
    await Promise.all(banks.map((bank) => bank.requestEpoch()));
    const results = await Promise.all(banks.map((bank) => bank.result(epoch)));
    for (const { seal } of results) deepEqual(seal.resultRoot, results[0]!.seal.resultRoot);

    const peak = quarters[Math.floor((4 * epoch) / epochs)]!;
    for (const { directory } of ids.map(storeOf)) {
      const sizes = readdirSync(directory).map(
        // A running node may rename a file meanwhile.
        (name) => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0,
      );
      peak.store = Math.max(
        peak.store,
        sizes.reduce((sum, size) => sum + size),
      );
    }
    if (epoch % 25 !== 24) continue;
    const { heapUsed, arrayBuffers } = memoryAfterGc();
    peak.heap = Math.max(peak.heap, heapUsed + arrayBuffers);
    console.error(`epoch ${epoch}: heap and buffers ${heapUsed + arrayBuffers}, largest store ${peak.store}`);
  }
  console.table(quarters);
  console.log(`skipped: ${skips.join(', ')}`);
  ok(skips.length > 0, 'no checkpoint was needed');
  for (const bank of banks) await bank.close();
  for (const bank of ids) deepEqual((await verifyStore(storeOf(bank), suite)).faults, []);
  for (const what of ['heap', 'store'] as const) {
    ok(quarters[3]![what] <= 1.1 * quarters[1]![what], `the ${what} grows`);
  }
} finally {
  for (const bank of banks) await bank.close({ force: true });
  rmSync(root, { recursive: true });
}
