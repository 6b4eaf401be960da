// Prints digests of seeded runs, which must be the same on every platform. The arguments choose among the runs.
import { createHash } from 'node:crypto';
import { defineSchema, reconcile, verifySeal } from 'concordat';
import { loadSuite } from 'concordat/protocol';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, owner: { type: 'string' }, balance: { type: 'decimal', scale: 2 } },
});

/** Each bank is outvoted on a row of its own, and no version of the last row has a majority. */
const rowsOf = (bank) =>
  Array.from({ length: 12 }, (_, i) => ({
    account: (-31n) ** BigInt(i),
    owner: `Müller 東京 ${i}`,
    balance: `${i === bank || i === 11 ? -bank - 1 : 7 ** i}.50`,
  }));
const datasets = { north: rowsOf(0), south: rowsOf(1), east: rowsOf(2), west: rowsOf(3) };

async function reconciled(options) {
  const result = await reconcile({ schema, datasets, seed: 1, ...options });
  await verifySeal(result.manifest, result.seal);
  return result;
}

async function restarted() {
  const { createTestConsortium } = await import('concordat/testing');
  const banks = ['north', 'south'];
  const consortium = await createTestConsortium({
    schema,
    banks,
    records: rowsOf(0),
    profile: 'shared',
    seed: 1,
  });
  await consortium.runEpoch();
  consortium.crash('south');
  await consortium.restart('south');
  const { seal } = await consortium.runEpoch();
  await consortium.close();
  return [seal, consortium.clock.now];
}

const RUNS = {
  shared: () => reconciled({ profile: 'shared' }),
  private: () => reconciled({ profile: 'private', statistics: 'on' }),
  restart: restarted,
};
// Otherwise a native library that does not load would go unnoticed.
const { bls } = await loadSuite();
console.log(bls.fallback ?? bls.name);
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(RUNS)) {
  const text = JSON.stringify(await RUNS[name](), (_, value) =>
    typeof value === 'bigint' ? `${value}` : value,
  );
  console.log(name, createHash('sha256').update(text).digest('hex'));
}
