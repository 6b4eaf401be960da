// Creates a consortium of four banks. This program plays them all, whereas in production each bank makes only its own calls.
// Set CONCORDAT_PASSWORD, and run it with: node setup.mjs
import { readFileSync, writeFileSync } from 'node:fs';
import { parseSchema } from 'concordat';
import { createConsortium, createKeys } from 'concordat/node';

const schema = parseSchema(JSON.parse(readFileSync(new URL('schema.json', import.meta.url), 'utf8')));
const password = process.env.CONCORDAT_PASSWORD;
const own = (bank) => ({ bank, folder: bank, password });

// Each bank makes its keys. The fingerprints travel over a channel that authenticates the banks, such as their contract.
const banks = await Promise.all(
  ['north', 'south', 'east', 'west'].map(async (bank, i) => ({
    bank,
    address: `127.0.0.1:${7401 + i}`,
    fingerprint: await createKeys(own(bank)),
  })),
);

// The banks call each other at their addresses, and accept only the keys with those fingerprints.
const agreed = {
  attempt: 'first',
  banks,
  schema,
  terms: { profile: 'private', delta: 1000, maxUnreadableRows: 20 },
  epochs: { cron: '*/10 * * * * *' },
};
const results = await Promise.all(
  banks.map(({ bank }) => createConsortium({ ...agreed, ...own(bank), rows: 2 })),
);

// A bank keeps every epoch by default, and this schedule seals 8,640 of them a day.
for (const { bank } of banks) {
  const file = `${bank}/node.json`;
  const config = { ...JSON.parse(readFileSync(file, 'utf8')), keepResults: 1000, keepEpochs: 1000 };
  writeFileSync(file, JSON.stringify(config, null, 2));
}
console.log(`created the consortium ${results[0].consortiumId}`);
