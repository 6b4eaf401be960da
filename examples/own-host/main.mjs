// Hosts the cores of four banks. Each bank is a thread, and each pair of banks shares only a message
// channel. A real consortium would exchange the setup messages between machines and use TLS for the links.
// Such a host supports neither the private profile nor a reconcile function. To bring only your own network, start
// from ../own-transport. Run after `npm run build`.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MessageChannel, Worker } from 'node:worker_threads';
import { defineSchema, verifySeal } from 'concordat';
import { createConsortium, createKeys } from 'concordat/node';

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
const folder = mkdtempSync(join(tmpdir(), 'concordat-own-host-'));
/** The banks in the order of the manifest, which sorts them by name. */
const banks = ['east', 'north', 'south', 'west'].map((bank) => ({
  bank,
  folder: join(folder, bank),
  password: randomUUID(),
}));
const document = await setUpConsortium();

/** Makes each bank's keystore and the manifest, as ../embedded/setup.mjs does, and returns the manifest's JSON. */
async function setUpConsortium() {
  // The passwords are long and random, so a cheap key derivation is enough.
  const members = await Promise.all(
    banks.map(async (own) => ({ bank: own.bank, fingerprint: await createKeys({ ...own, kdfCost: 10 }) })),
  );
  const documents = new Map();
  const exchange = { put: (name, text) => documents.set(name, text), get: (name) => documents.get(name) };
  // On a busy machine, threads start seconds apart, and a late bank would be left out. A large Δ costs
  // nothing here, since banks stop waiting as soon as they have heard from everyone.
  const terms = { name: 'Four', profile: 'guarded', delta: 30_000 };
  const agreed = { exchange, attempt: 'first', banks: members, schema, terms };
  await Promise.all(banks.map((own) => createConsortium({ ...own, ...agreed })));
  return JSON.parse(readFileSync(join(banks[0].folder, 'manifest.json'), 'utf8'));
}

const loans = [
  { loan: 1, borrower: 'Ada', principal: '1200.00' },
  { loan: 2, borrower: 'Grace', principal: '88.50' },
];
const loansWithError = [loans[0], { ...loans[1], principal: '8850.00' }];

const links = banks.map(() => new Map());
for (let a = 0; a < links.length; a++)
  for (let b = 0; b < a; b++) {
    const { port1, port2 } = new MessageChannel();
    links[a].set(b, port1);
    links[b].set(a, port2);
  }

const sealed = [];
const workers = banks.map(({ bank, folder, password }, index) => {
  const worker = new Worker(new URL('bank.mjs', import.meta.url), {
    workerData: {
      index,
      keystore: join(folder, `${bank}.keystore.json`),
      password,
      document,
      rows: bank === 'west' ? loansWithError : loans,
      links: links[index],
      logFile: join(folder, 'own-host.log'),
    },
    transferList: [...links[index].values()],
  });
  worker.on('message', (message) => {
    if (!message.seal) return console.log(`evidence: ${message.evidence}`);
    sealed.push(message);
    if (sealed.length === banks.length) void finish();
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
