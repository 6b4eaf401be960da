import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { checkEvidenceFile } from '../../../src/node/storage/evidence-file.js';
import { adversaries } from '../../../src/sim/adversaries/adversaries.js';
import { rmSync } from '../../../src/system/files.js';
import { TableCluster } from '../bank/table-cluster.js';

/** Seals epoch 0, in which bank d signs two votes. */
async function withDoubleVote(prepare: (cluster: TableCluster) => void = () => {}) {
  const cluster = new TableCluster();
  const { manifest } = cluster.generations[0]!;
  cluster.node('d').adversary = adversaries['double-vote'];
  prepare(cluster);
  await cluster.start();
  await cluster.seal(0);
  await cluster.until('abc', () => cluster.events.filter((event) => event === 'evidence').length >= 3);
  const file = `results/evidence/${toHex(manifest.consortiumId).slice(0, 16)}-3.json`;
  const accusedAt = (bank: string) =>
    checkEvidenceFile([manifest], cluster.json(bank, file), cluster.options.suite).accused;
  return { cluster, file, accusedAt };
}

describe('a proof against a bank', () => {
  it('is written by every honest node, and outlasts its manifest', async () => {
    const { cluster, accusedAt } = await withDoubleVote();
    await cluster.change('abcd', { rotate: ['a'] });
    await cluster.seal(1);
    expect([...'abc'].map(accusedAt)).toEqual(['d', 'd', 'd']);
  });

  it('comes back from the peers to a node that has lost its disk', async () => {
    const { cluster, file, accusedAt } = await withDoubleVote();
    cluster.node('c').replaceDisk();
    expect(cluster.has('c', file)).toBe(false);
    await cluster.start('c');
    await cluster.until('c', (bank) => cluster.has(bank, file));
    expect(accusedAt('c')).toBe('d');
  });

  it('is written at the next start if its file could not be written', async () => {
    const { cluster, accusedAt } = await withDoubleVote((each) =>
      each.node('a').write('results/evidence', ''),
    );
    expect(cluster.errors).toMatchObject([{ code: 'OUTPUT_FAILED' }]);
    const node = cluster.node('a');
    expect(node.isRunning).toBe(true);
    cluster.kill();
    node.computer.operate(() => rmSync(node.path('results/evidence')));
    node.start().catch(() => {});
    await cluster.until('a', (bank) => cluster.has(bank, 'results/evidence'));
    expect(accusedAt('a')).toBe('d');
  });
});
