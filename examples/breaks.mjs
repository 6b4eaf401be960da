// Four banks run ten epochs while the teams of three of them resolve 40 breaks. Two people sign each
// resolution, the bank corrects its record, and the next epoch seals the correction.
//
//   node examples/breaks.mjs [FOLDER]
//   npx --no concordat breaks verify --config FOLDER/north/node.json
//
// This is a dry run, so one process has all keys. Each bank's folder ends up as `concordat node` and
// `concordat breaks` would leave it.
import { generateKeyPairSync, sign } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Dataset, defineSchema } from 'concordat';
import { openLedger } from 'concordat/node';
import { Bank, loadSuite, manifestDocument, reconcileByRules } from 'concordat/protocol';
import { createTestManifest } from 'concordat/sim';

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
const suite = await loadSuite();
const ids = ['north', 'south', 'east', 'west'];
const { manifest, secrets } = await createTestManifest({
  name: 'clearing',
  banks: ids,
  schema,
  seed: 1,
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

/**
 * Creates a team member with a signing key. Returns the member's entry in the bank's policy and a sign
 * function.
 */
function createTeamMember(folder, name, may) {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  write(folder, [[`${name}.pem`, privateKey.export({ type: 'pkcs8', format: 'pem' })]]);
  const key = Buffer.from(publicKey.export({ format: 'jwk' }).x, 'base64url').toString('hex');
  return { entry: { name, key, may }, signer: (message) => sign(null, message, privateKey) };
}

/** The team of each bank. The first member proposes resolutions, and the second approves them. */
const TEAMS = [['nora', 'nils'], ['sara', 'sven'], ['emma', 'erik'], []];
const correctPayment = (i) => ({
  payment: `P-${100 + i}`,
  amount: `${250 + 17 * i}.00`,
  payee: `Customer ${i}`,
});

/** Writes a bank's configuration, and returns its records, state machine, break ledger and team. */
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
  // Three banks have 13 wrong payments each. On the fortieth payment, two banks disagree with the other two.
  const records = Array.from({ length: 60 }, (_, i) => correctPayment(i));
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
    team: TEAMS[index].map((name, i) => createTeamMember(home, name, [i === 0 ? 'propose' : 'approve'])),
  };
}
const banks = await Promise.all(ids.map(openBank));
const [north, south, east] = banks;

/** Runs one epoch. No message is lost here, so no timer needs to fire. */
async function runEpoch() {
  const queue = banks.map((bank) => [
    bank,
    { type: 'start', dataset: Dataset.fromObjects(schema, bank.records) },
  ]);
  for (const [bank, input] of queue) {
    const { send, output } = bank.core.step(input);
    for (const { to, bytes } of send) queue.push([banks[to], { type: 'message', from: bank.index, bytes }]);
    for (const event of output)
      if (event.type === 'reconcile-by-rules')
        queue.push([
          bank,
          { type: 'reconciled', epoch: event.epoch, outcome: reconcileByRules(event.request) },
        ]);
      else if (event.type === 'sealed')
        write(
          join(out, bank.id, 'results', String(event.epoch).padStart(6, '0')),
          bank.ledger.filesOf(event),
        );
  }
  for (const { ledger } of banks) await ledger.refresh();
}

const breakOf = ({ ledger }, i) => ledger.breaks().find(({ key }) => key === correctPayment(i).payment);

/** Resolves the break of payment `i` with two people's signatures. This changes no data. */
function resolveBreak(bank, i, reason) {
  const [maker, checker] = bank.team;
  const { id } = breakOf(bank, i);
  const act = ({ entry, signer }, body) => bank.ledger.act({ by: entry.name, break: id, ...body }, signer);
  act(checker, { type: 'assign', owner: maker.entry.name });
  act(maker, { type: 'propose', reason, comment: 'Checked against the payment order' });
  act(checker, { type: 'approve' });
}

/** Corrects payment `i` in the bank's books. The next epoch seals it, which clears the break. */
function correctRecord(bank, i) {
  bank.records[i] = correctPayment(i);
}

for (let epoch = 0; epoch < 10; epoch++) {
  await runEpoch();
  const left = north.ledger.breaks().filter(({ status }) => status !== 'cleared');
  console.log(`epoch ${epoch}: ${left.length} left, P-139 is ${breakOf(north, 39).status}`);
  for (const bank of [north, south, east]) {
    if (epoch === 0)
      bank.ledger.setPolicy(
        bank.team.map(({ entry }) => entry),
        bank.signer,
      );
    for (const i of [0, 3].map((n) => 6 * epoch + n + bank.index))
      if (i < 39) {
        resolveBreak(bank, i, 'keying-error');
        correctRecord(bank, i);
      }
  }
  // No rule decides P-139, so the result has no amount for it until north and south correct their records.
  if (epoch === 7) for (const bank of [north, south]) resolveBreak(bank, 39, 'per-contract');
  if (epoch === 8) for (const bank of [north, south]) correctRecord(bank, 39);
}

console.log(
  `to verify all of this: npx --no concordat breaks verify --config ${join(out, 'north/node.json')}`,
);
