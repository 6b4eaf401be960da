/** Five programs on real files and TLS links, each of whose nights goes wrong at another bank. */

import { existsSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import type { ReconcileFunction } from '../../../src/data/resolve/reconcile-function.js';
import { runOnce } from '../../../src/node/bank/run-once.js';
import type { OpenBankOptions } from '../../../src/node/bank/types.js';
import { SCHEMA } from '../../campaign/nodes/tables.js';
import { concordat } from '../../cli/built.js';
import { openRelay } from '../../host/transport/conformance/tcp-network.js';
import { Programs } from '../lifecycle/programs.js';
import { freeAddresses, until } from '../service/world.js';

const BANKS = [...'abcde'];

/** Returns a bank's rows: one that changes every night, and one on which all banks differ. */
const rowsOf = (bank: string, night: number) => [
  { k: 1, v: night },
  { k: 2, v: 10 * night + BANKS.indexOf(bank) },
];

const prudent: ReconcileFunction = {
  name: 'prudent',
  version: 1,
  run: ({ disputes, faults }) =>
    disputes.map(({ key, sorted }) => ({ row: { ...key, v: sorted.v![faults]! } })),
};

/** Sets the banks up. Every link of bank e passes through a relay, and the returned function cuts or restores them. */
async function setUp(programs: Programs): Promise<(isCut: boolean) => void> {
  const addresses = await freeAddresses(BANKS.length);
  const members = (await programs.introduce(BANKS.join(''))).map((each, i) => ({
    ...each,
    address: addresses[i],
  }));
  const terms = {
    profile: 'guarded',
    delta: 500,
    reconcileFunction: 'prudent@1',
    functionTimeLimit: 4000,
  } as const;
  await Promise.all(
    BANKS.map((bank) =>
      programs.create(bank, members, { schema: SCHEMA, terms, epochs: { gatherMs: 5000 } }),
    ),
  );

  const relays = await Promise.all(BANKS.map(() => openRelay()));
  onTestFinished(() => {
    for (const relay of relays) relay.close();
  });
  for (const bank of BANKS) {
    const addressOf = (peer: string, i: number) =>
      [bank, peer].includes('e') && peer !== bank ? relays[i]!.address : addresses[i];
    programs.alter(`${bank}/node.json`, {
      peers: Object.fromEntries(BANKS.map((peer, i) => [peer, addressOf(peer, i)])),
    });
  }
  const setCut = (isCut: boolean): void => {
    for (const [i, relay] of relays.entries()) {
      relay.target = isCut ? null : addresses[i]!;
      relay.cut();
    }
  };
  setCut(false);
  return setCut;
}

it('five programs end with equal exports of a night with a cut link, one without a bank and one with a failed source', async () => {
  const programs = new Programs();
  const setCut = await setUp(programs);
  const runNight = (
    night: number,
    banks: readonly string[],
    faults: Record<string, Partial<OpenBankOptions>> = {},
  ) =>
    Promise.allSettled(
      banks.map((bank) =>
        runOnce({
          ...programs.node(bank),
          records: () => rowsOf(bank, night),
          reconcileFunction: prudent,
          ...faults[bank],
        }),
      ),
    );
  const failToRead = (): never => {
    throw new Error('the database is down');
  };

  // The other functions wait for the cut, or their votes could reach bank e first.
  let isCut = false;
  const cutAt = (bank: string): ReconcileFunction => ({
    ...prudent,
    async run(input) {
      if (bank === 'e') setCut(true);
      isCut ||= bank === 'e';
      await until(() => isCut);
      return prudent.run(input);
    },
  });
  await runNight(
    0,
    BANKS,
    Object.fromEntries(BANKS.map((bank) => [bank, { reconcileFunction: cutAt(bank) }])),
  );
  expect(programs.json('e/results/000000/seal.json')).toMatchObject({ resolution: { isCertified: false } });
  setCut(false);
  await runNight(1, [...'abce']);
  const [, , c] = await runNight(2, BANKS, { c: { records: failToRead } });
  expect(c).toMatchObject({ reason: { code: 'RECORDS_FAILED' } });

  const run = (line: string) => concordat(programs.path, ...line.split(' '));
  for (const [epoch, victim] of [...'edc'].entries()) {
    for (const bank of BANKS) {
      const { code, stdout } = await run(
        `export --config ${bank}/node.json --epoch ${epoch} --out out --json`,
      );
      const isFetched = bank === victim;
      expect([code, JSON.parse(stdout)]).toMatchObject([0, { epoch, rows: 2, isFetched }]);
      // The second lowest value wins. Without bank c or d, that is still the value of b.
      expect(programs.text('out/reconciled.csv')).toBe(`k,v\n1,${epoch}\n2,${10 * epoch + 1}\n`);
      // An earlier export's breaks must not pass for those of a fetched result.
      expect(existsSync(programs.at('out/breaks.csv'))).toBe(!isFetched);
      if (!isFetched) continue;

      const manifest = `--manifest ${bank}/manifest.json`;
      expect((await run(`verify out/seal.json ${manifest} --result out/reconciled.csv`)).code).toBe(0);
      const receipt = await run(
        `receipt ${bank}/results/00000${epoch} ${manifest} --key 2 --out receipt.json`,
      );
      expect(receipt.stdout).toContain(`present in epoch ${epoch}`);
    }
  }
  const latest = await run('export --config c/node.json --out out');
  expect(latest.stdout).toMatch(/2 rows of epoch 2\.\nThis bank fetched/);
});
