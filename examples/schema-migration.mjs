// Seven banks vote on a new version of their schema. Three are not ready in the first attempt, and all are in
// the second. An auditor who has only the manifest and the decision document then checks that exactly this
// migration was approved.
//
//   npm run build && node examples/schema-migration.mjs
import { defineSchema } from 'concordat';
import { decisionDocument, verifyDecision } from 'concordat/replication';
import { simulateDecision } from 'concordat/sim';

const accounts = (version, more) =>
  defineSchema({
    name: 'accounts',
    version,
    absence: 'abstain',
    key: ['account'],
    fields: { account: { type: 'integer' }, ...more },
  });
const current = accounts(1, {});
const next = accounts(2, { lei: { type: 'string' } });

// The subject names the schemas by their digests, so that the banks sign the content and not just a version
// number.
const hex = (schema) => Buffer.from(schema.digest).toString('hex');
const migrationTo = (schema) => `migrate accounts from ${hex(current)} to ${hex(schema)}`;

const ready = { votes: ['approve', 'approve'], reasons: ['dry run passed', 'dry run passed'] };
const late = { votes: ['reject', 'approve'], reasons: ['accounts without an LEI', 'LEIs filled in'] };
const banks = [
  ...['Adler', 'Birch', 'Cedar', 'Doyle'].map((id) => ({ id, ...ready })),
  ...['Ebner', 'Frost', 'Grove'].map((id) => ({ id, ...late })),
];

const { manifest, result, results, attempts } = await simulateDecision({
  id: 'accounts-2',
  subject: migrationTo(next),
  banks,
});
for (const [i, outcome] of attempts.entries()) console.log(`attempt ${i + 1}: ${outcome}`);
for (const { bank, choice, reason } of result.votes) console.log(`  ${banks[bank].id}  ${choice}: ${reason}`);
console.log(`${results.filter(({ certificate }) => certificate).length} banks hold a certificate`);

const file = JSON.stringify(decisionDocument(manifest, result));
const verified = verifyDecision(manifest, JSON.parse(file));
const allows = (schema) =>
  verified.id === 'accounts-2' && verified.outcome === 'approved' && verified.subject === migrationTo(schema);
console.log(`the decision allows this migration: ${allows(next)}`);
console.log(`the decision allows another version 2: ${allows(accounts(2, { owner: { type: 'string' } }))}`);
