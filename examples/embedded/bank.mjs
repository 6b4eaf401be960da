// A service that embeds a bank, prints each sealed epoch, and verifies a receipt as an auditor would.
// After setup.mjs, run one for each of the four banks, as in: node bank.mjs north/node.json
import { openBank } from 'concordat/node';
import { verifyReceipt } from 'concordat/verify';

const accounts = [
  { id: 1, balance: '12.50' },
  { id: 2, balance: '7.00' },
];
const bank = await openBank({ config: process.argv[2], records: () => accounts, onError: console.error });
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => bank.close());

for await (const { epoch, manifest, changes, breaks } of bank.results()) {
  if (changes === null) continue; // This bank missed the epoch, and no peer had supplied the rows yet.
  const changed = [];
  for await (const { after } of changes) changed.push(after);
  const receipt = await bank.receipt({ epoch, key: { id: 1 } });
  const { claim } = await verifyReceipt(manifest, receipt);
  console.log(JSON.stringify({ epoch, changed, breaks, claim }));
}
