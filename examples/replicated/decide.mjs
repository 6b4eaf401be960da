// Four banks vote on a question under a custom rule that requires all of them to approve. An auditor then
// verifies the certificate with the manifest alone. Run after `npm run build`.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { localTransport, openDecisions } from 'concordat/node';
import { verifyDecision } from 'concordat/replication';
import { createMember, names } from './common.mjs';

// All banks must use the same rule. Its threshold must be more than half of the banks.
const rule = { name: 'unanimous', threshold: (banks) => banks };
const transport = localTransport(); // in production: `tlsTransport({ listen, peers })`
const folder = await mkdtemp(join(tmpdir(), 'decisions-'));
const members = await Promise.all(names.map((bank) => createMember(bank)));
const hosts = await Promise.all(
  members.map(async (member) => {
    // A bank writes each vote to this directory before it sends it. Pass `log: 'new'` only on the first start.
    const directory = await mkdtemp(join(folder, member.bank));
    return openDecisions({ ...member, directory, log: 'new', rule, transport });
  }),
);

for (const host of hosts)
  await host.vote({ id: 'admit-centre', subject: 'Admit Centre Bank', choice: 'approve' });
const document = await hosts[0].decided('admit-centre');
const { outcome, maxByzantine, maxAbsent } = verifyDecision(members[0].manifest, document);
console.log(`${outcome}; tolerates ${maxByzantine} Byzantine and ${maxAbsent} absent banks`);

for (const host of hosts) await host.close();
await rm(folder, { recursive: true });
