import { expect, it } from 'vitest';
import { loseFiles } from '../../campaign/nodes/files.js';
import { ServedCluster } from '../bank/served-cluster.js';

it('a restored bank is an input without its share, and its page says what that costs', async () => {
  const cluster = new ServedCluster({ profile: 'private', oprf: {} });
  await cluster.start();
  await cluster.seal(0);
  loseFiles(cluster.node('d'), /^shares/);
  cluster.node('d').replaceDisk();
  await cluster.start('d');
  await cluster.until('d', (bank) => cluster.lastLine(bank, 'recovered'));

  await cluster.seal(1);
  expect(cluster.lastLine('a', 'epoch sealed')).toMatchObject({ epoch: 1, inputs: [...'abcd'] });
  expect((await cluster.get('d', '/ready')).status).toBe(200);
  expect(await cluster.page('d')).toMatch(/takes part without its share.*one fault fewer.*--refresh-shares/s);
});
