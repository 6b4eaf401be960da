import { expect, it } from 'vitest';
import { ServedCluster } from '../bank/served-cluster.js';

it.each(['in order', 'late'])(
  'the operator gets the table, but no breaks, of a result that was fetched %s',
  async (when) => {
    const cluster = new ServedCluster();
    await cluster.start('abc');
    await cluster.seal(0, 'abc');
    if (when === 'late') {
      await cluster.node('d').start({ once: true });
      await cluster.until('d', (bank) => cluster.has(bank, 'results/000000/late'));
    } else {
      await cluster.start('d');
      await cluster.until('d', (bank) => cluster.about(bank, 0));
    }

    const table = await cluster.get('a', '/epochs/0/reconciled.csv');
    expect(table.body).toContain('20,old');
    expect(await cluster.get('d', '/epochs/0/reconciled.csv')).toEqual(table);
    for (const name of ['breaks.csv', 'report.html'])
      expect((await cluster.get('d', `/epochs/0/${name}`)).status).toBe(404);
    const { body } = await cluster.get('d', '/view');
    expect(body).toContain('lacks the breaks');
    expect(body).not.toMatch(/seal only|No breaks/);
    expect(JSON.parse(body).markup).toMatch(/breaks of this bank<\/dt><dd[^>]*>–/);
  },
);
