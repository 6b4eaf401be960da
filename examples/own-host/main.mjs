// Hosts the cores of four banks. Each bank is a thread, and each pair of banks shares only a message
// channel. A real consortium would exchange the setup messages between machines and use TLS for the links.
// Such a host supports neither the private profile nor a reconcile function. To bring only your own network, start
// from ../own-transport. Run after `npm run build`.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MessageChannel, Worker } from 'node:worker_threads';
import { defineSchema, verifySeal } from 'concordat';
import { keys } from 'concordat/crypto';
import { ManifestSetup, manifestDocument } from 'concordat/protocol';

const schema = defineSchema({
  name: 'loans',
  version: 1,
  absence: 'abstain',
  key: ['loan'],
  fields: {
    loan: { type: 'integer' },
    borrower: { type: 'string', normalise: ['trim'] },
    principal: { type: 'decimal', scale: 2 },
  },
});
const mnemonics = ['east', 'north', 'south', 'west'].map((id) => ({
  id,
  words: keys.generateMnemonic(),
}));
const manifest = await setUpConsortium();

/** Runs the three rounds of setup, in each of which every bank sends one JSON document to all. */
async function setUpConsortium() {
  // On a busy machine, threads start seconds apart, and a late bank would be left out. A large Δ costs
  // nothing here, since banks stop waiting as soon as they have heard from everyone.
  const parameters = { delta: 30_000 };
  const terms = { name: 'Four', banks: mnemonics.map(({ id }) => id), profile: 'shared', schema, parameters };
  const setups = await Promise.all(
    mnemonics.map(({ id, words }) =>
      ManifestSetup.start({ ...terms, bank: id, secrets: keys.deriveSecrets(words) }),
    ),
  );
  const published = setups.map((setup) => setup.keys);
  const reveals = setups.map((setup) => setup.reveal(published));
  const signatures = setups.map((setup) => setup.sign(reveals));
  return setups[0].finish(signatures);
}

const loans = [
  { loan: 1, borrower: 'Ada', principal: '1200.00' },
  { loan: 2, borrower: 'Grace', principal: '88.50' },
];
const loansWithError = [loans[0], { ...loans[1], principal: '8850.00' }];

const folder = mkdtempSync(join(tmpdir(), 'concordat-own-host-'));
const links = mnemonics.map(() => new Map());
for (let a = 0; a < links.length; a++)
  for (let b = 0; b < a; b++) {
    const { port1, port2 } = new MessageChannel();
    links[a].set(b, port1);
    links[b].set(a, port2);
  }

const document = manifestDocument(manifest);
const sealed = [];
const workers = mnemonics.map(({ id, words }, index) => {
  const worker = new Worker(new URL('bank.mjs', import.meta.url), {
    workerData: {
      index,
      mnemonic: words,
      document,
      rows: id === 'west' ? loansWithError : loans,
      links: links[index],
      logFile: join(folder, `${id}.log`),
    },
    transferList: [...links[index].values()],
  });
  worker.on('message', (message) => {
    if (!message.seal) return console.log(`evidence: ${message.evidence}`);
    sealed.push(message);
    if (sealed.length === mnemonics.length) void finish();
  });
  return worker;
});

async function finish() {
  for (const worker of workers) worker.postMessage('stop');
  const roots = new Set();
  for (const { bank, seal } of sealed.sort((a, b) => (a.bank < b.bank ? -1 : 1))) {
    const { resultRoot, signers } = await verifySeal(document, seal);
    roots.add(resultRoot);
    console.log(`${bank} sealed; ${signers.length} executors signed`);
  }
  console.log(`${roots.size} result among ${sealed.length} banks`);
  for (const row of sealed[0].rows) console.log(Object.values(row).join('  '));
  rmSync(folder, { recursive: true });
}
