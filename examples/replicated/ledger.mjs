// Replicates account balances among four banks. One batch fails at its last payment and is rolled back, so it
// appears only in the audit log. Run after `npm run build`.
import { localTransport, openReplica } from 'concordat/node';
import { MemoryStore, verifyAuditLog } from 'concordat/replication';
import { createMember, names, pay, until } from './common.mjs';
import { balance, machine } from './machine.mjs';

const transport = localTransport(); // in production: `tlsTransport({ listen, peers })`
const members = await Promise.all(names.map((bank) => createMember(bank)));
const banks = await Promise.all(
  members.map(({ manifest, bank, secrets }) => {
    const store = new MemoryStore(); // in production: `await SqliteStore.open(file)` from concordat/sqlite
    return openReplica({ manifest, bank, secrets, machine, store, transport });
  }),
);

for (const batch of [
  [pay('platform', 'ada', 300), pay('ada', 'grace', 100)],
  [pay('platform', 'grace', 50), pay('grace', 'ada', 10), pay('ada', 'platform', 999)],
]) {
  const outcomes = await banks[1].submit(batch);
  console.log(outcomes.map(({ type, code }) => (type === 'failed' ? `failed (${code})` : type)).join(', '));
}

// An audit export ends at a stable checkpoint, which a quiet log makes only on request.
await banks[1].checkpoint();
await until(() => banks.every(({ status }) => status.applied >= banks[1].status.applied));
for (const [i, { state }] of banks.entries())
  console.log(
    `${names[i]}: ${['platform', 'ada', 'grace'].map((name) => `${name} ${balance(state, name)}`).join(', ')}`,
  );

// `concordat verify --audit` checks this document when it is saved as JSON.
const { records, certified } = await verifyAuditLog(members[0].manifest, banks[1].exportAudit());
const operations = records.flatMap(({ batches }) => batches).flatMap((batch) => batch.operations);
console.log(`audit log: ${operations.length} operations, signed by a quorum: ${certified}`);
for (const bank of banks) await bank.close();
