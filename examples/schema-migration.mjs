// Four banks vote on a new version of their schema. Two are not ready in the first attempt, and all are in the
// second. An auditor who has only the manifest and the decision document then checks that exactly this migration was
// approved.
//
//   npm run build && node examples/schema-migration.mjs
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { defineSchema } from 'concordat';
import { localTransport, openDecisions } from 'concordat/node';
import { verifyDecision } from 'concordat/replication';
import { createTestManifest } from 'concordat/sim';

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
const question = { id: 'accounts-2', subject: migrationTo(next) };

const banks = ['Adler', 'Birch', 'Cedar', 'Doyle'];
const { manifest, secrets } = await createTestManifest({ banks });
const transport = localTransport();
const folder = await mkdtemp(join(tmpdir(), 'migration-'));
const hosts = await Promise.all(
  banks.map(async (bank, i) => {
    const directory = await mkdtemp(join(folder, bank));
    return openDecisions({ manifest, bank, secrets: secrets[i], directory, log: 'new', transport });
  }),
);

/** Casts each bank's vote, and waits until every bank has an outcome of that attempt. */
async function vote(attempt, votes) {
  for (const [i, host] of hosts.entries()) await host.vote({ ...question, attempt, ...votes[i] });
  for (const host of hosts) while ((await host.get(question.id)).outcome === 'pending') await setTimeout(10);
  console.log(`attempt ${attempt}: ${(await hosts[0].get(question.id)).outcome}`);
}

const ready = { choice: 'approve', reason: 'dry run passed' };
const notReady = { choice: 'reject', reason: 'accounts without an LEI' };
await vote(1, [ready, ready, notReady, notReady]);
await vote(2, [ready, ready, ready, ready]);
const file = JSON.stringify(await hosts[0].decided(question.id));
for (const host of hosts) await host.close();
await rm(folder, { recursive: true });

const verified = verifyDecision(manifest, JSON.parse(file));
const allows = (schema) =>
  verified.id === question.id && verified.outcome === 'approved' && verified.subject === migrationTo(schema);
console.log(`the decision allows this migration: ${allows(next)}`);
console.log(`the decision allows another version 2: ${allows(accounts(2, { owner: { type: 'string' } }))}`);
