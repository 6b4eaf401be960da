import { expect, it } from 'vitest';
import { epochFolder } from '../../../src/node/ledger/files.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

/** A fifth of these rows is more than the daily floor pays for. */
const ROWS = 100;

it('nodes with default limits seal every epoch of one busy day, with a bank down and with a new one', async () => {
  const cluster = new TableCluster({ oprf: {} });
  const versions = Array.from({ length: ROWS }, () => 0);
  let epoch = 0;
  async function sealChanges(banks: string, shares: readonly number[]): Promise<void> {
    for (const share of shares) {
      versions.fill(epoch, 0, share * ROWS);
      const rows = versions.map((version, k) => `${k},v${version}\n`).join('');
      for (const bank of banks) cluster.node(bank).write('data.csv', `k,v\n${rows}`);
      await cluster.until(banks, (bank) => cluster.node(bank).handle!.status().epoch === epoch);
      for (const bank of banks) await cluster.node(bank).handle!.requestEpoch();
      await cluster.until(banks, (bank) => cluster.about(bank, epoch));
      expect(cluster.about('a', epoch).claims).toBe(share * ROWS);
      expect(cluster.json('a', `${epochFolder('results', epoch)}/seal.json`).inputs).toEqual([...banks]);
      epoch++;
    }
  }
  await cluster.start();
  await sealChanges(BANKS, [1, 0, 0.2, 1]);

  cluster.kill('d');
  await sealChanges('abc', [0, 0.2, 1]);

  await cluster.change('abc', { add: ['e'] });
  for (const bank of 'de') cluster.node(bank).copyReconfigurations(cluster.node('a'));
  await cluster.start('de');
  await sealChanges('abcde', [0, 0.2, 1]);

  // Now every evaluation needs the newcomer or the bank that was down.
  cluster.kill('b');
  await sealChanges('acde', [1]);
  expect(cluster.events).not.toContain('OPRF outputs missing');
  expect(cluster.errors).toEqual([]);
}, 240_000);
