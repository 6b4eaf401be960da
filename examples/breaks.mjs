// Ten epochs among four banks. The teams of three work off 40 breaks; one promise is broken, and one override reversed.
//
//   node examples/breaks.mjs [FOLDER]
//   npx concordat breaks verify --config FOLDER/north/node.json
//
// This is a dry run: one process has all keys. It leaves each bank's folder as `concordat node` and `concordat breaks` do.
import { generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bls } from 'concordat/crypto';
import { Dataset, defineSchema, reconcileOutcome } from 'concordat/data';
import { openLedger } from 'concordat/node';
import { Bank, defaultSuite, manifestDocument, nextOverrideSet, signOverrideSet } from 'concordat/protocol';
import { createConsortium, memoisedSuite, Random } from 'concordat/sim';

const out = process.argv[2] ?? 'out-breaks';
mkdirSync(out);
const schema = defineSchema({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['payment'],
  breaks: { reasons: ['keying-error', 'late-booking', 'per-contract'] },
  fields: {
    payment: { type: 'string' },
    amount: { type: 'decimal', scale: 2 },
    payee: { type: 'string', sensitive: true },
  },
});
const suite = memoisedSuite(defaultSuite(await bls.loadBls()));
const ids = ['north', 'south', 'east', 'west'];
const { manifest, secrets } = createConsortium({
  name: 'clearing',
  ids,
  faults: 1,
  schema,
  suite,
  random: new Random(1),
  parameters: { statistics: 'none' },
});

function write(folder, files) {
  mkdirSync(folder, { recursive: true });
  for (const [name, content] of files)
    writeFileSync(
      join(folder, name),
      typeof content === 'string' ? content : JSON.stringify(content, null, 2),
      { mode: 0o600 },
    );
}

function person(folder, name, may) {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  write(folder, [[`${name}.pem`, privateKey.export({ type: 'pkcs8', format: 'pem' })]]);
  const key = Buffer.from(publicKey.export({ format: 'jwk' }).x, 'base64url').toString('hex');
  return { entry: { name, key, may }, signer: (message) => sign(null, message, privateKey) };
}

const NAMES = [['nora', 'nils'], ['sara', 'sven'], ['emma', 'erik'], []];
const right = (i) => ({ payment: `P-${100 + i}`, amount: `${250 + 17 * i}.00`, payee: `Customer ${i}` });
async function openBank(id, index) {
  const home = join(out, id);
  const config = {
    bank: id,
    keys: { keystore: 'keystore.json' },
    listen: '127.0.0.1:7400',
    peers: {},
    data: { source: 'records.csv' },
  };
  write(home, [
    ['manifest.json', manifestDocument(manifest)],
    ['node.json', config],
  ]);
  // Each of three banks has 13 payments wrong. On the fortieth two stand against two.
  const records = Array.from({ length: 60 }, (_, i) => right(i));
  if (index < 3)
    for (let i = index; i < 39; i += 3)
      Object.assign(records[i], i % 4 === 3 ? { payee: 'Customer X' } : { amount: '1.00' });
  if (index < 2) records[39].amount = '931.00';
  return {
    id,
    index,
    records,
    core: new Bank({ manifest, index, secrets: secrets[index], suite }),
    ledger: await openLedger({
      bank: id,
      results: join(home, 'results'),
      ledger: join(home, 'ledger'),
      suite,
      manifestAt: () => manifest,
    }),
    signer: (message) => suite.identity.sign(secrets[index].identity, message),
    team: NAMES[index].map((name, i) => person(home, name, [i === 0 ? 'propose' : 'approve'])),
  };
}
const banks = await Promise.all(ids.map(openBank));
const [north, south, east] = banks;

/** One epoch on a network that loses nothing, so that no timer is needed. */
async function runEpoch() {
  const queue = banks.map((bank) => [
    bank,
    {
      type: 'start',
      dataset: Dataset.fromObjects(schema, bank.records),
      overrideSets: bank.ledger.offered(console.error),
    },
  ]);
  for (const [bank, input] of queue) {
    const { send, output } = bank.core.step(input);
    for (const { to, bytes } of send) queue.push([banks[to], { type: 'message', from: bank.index, bytes }]);
    for (const event of output)
      if (event.type === 'reconcile')
        queue.push([
          bank,
          { type: 'reconciled', epoch: event.epoch, outcome: reconcileOutcome(event.request) },
        ]);
      else if (event.type === 'sealed')
        write(
          join(out, bank.id, 'results', String(event.epoch).padStart(6, '0')),
          bank.ledger.filesOf(event),
        );
  }
  for (const { ledger } of banks) await ledger.refresh();
}

const breakOf = ({ ledger }, i) => ledger.breaks().find(({ key }) => key === right(i).payment);

function workOff(bank, i, reason) {
  const [maker, checker] = bank.team;
  const { id } = breakOf(bank, i);
  const act = ({ entry, signer }, body) => bank.ledger.act({ by: entry.name, break: id, ...body }, signer);
  act(checker, { type: 'assign', owner: maker.entry.name });
  act(maker, { type: 'propose', reason, comment: 'Checked against the payment order' });
  act(checker, { type: 'approve' });
  bank.records[i] = right(i);
}

function promise(bank, i, due) {
  const file = bank.ledger.promise(breakOf(bank, i).id, due, bank.signer);
  for (const { ledger } of banks) ledger.adopt(readFileSync(file, 'utf8'));
}

function changeOverrides(signers, change) {
  const last = north.ledger.lastOverrideSet();
  let overrideSet = nextOverrideSet(manifest, last, {
    ...change,
    until: north.ledger.epoch + 2,
    salt: randomBytes(32),
  });
  for (const { index, signer } of signers)
    overrideSet = signOverrideSet(manifest, last, overrideSet, index, signer);
  for (const { ledger } of signers) ledger.offer(overrideSet);
}

for (let epoch = 0; epoch < 10; epoch++) {
  await runEpoch();
  const left = north.ledger.breaks().filter(({ status }) => status !== 'cleared');
  console.log(`epoch ${epoch}: ${left.length} left, P-139 is ${breakOf(north, 39).status}`);
  for (const bank of [north, south, east]) {
    if (epoch === 0) {
      bank.ledger.setPolicy(
        bank.team.map(({ entry }) => entry),
        bank.signer,
      );
      // East promises one that it will not come to in time.
      promise(bank, bank === east ? 38 : 6 + bank.index, 3);
    }
    for (const i of [0, 3].map((n) => 6 * epoch + n + bank.index))
      if (i < 39) workOff(bank, i, 'keying-error');
  }
  if (epoch === 1)
    changeOverrides([north, south], {
      add: [{ cells: ['P-139', '931.00', null], exists: true, reason: 'per-contract' }],
    });
  if (epoch === 5) changeOverrides([south, east], { reverse: [1] });
  if (epoch === 8) for (const bank of [north, south]) workOff(bank, 39, 'per-contract');
}

for (const { bank, due, verdict, why } of north.ledger.promises())
  console.log(`${bank} promised for epoch ${due}: ${verdict}; ${why}`);
for (const { epoch, text } of north.ledger.verify().overrides)
  console.log(`overrides in epoch ${epoch}: ${text}`);
console.log(`check it all: npx concordat breaks verify --config ${join(out, 'north/node.json')}`);
