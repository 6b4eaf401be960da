import { afterAll, expect, it, vi } from 'vitest';
import {
  cacheDevelopmentZkey,
  developmentZkey,
  developmentZkeyFile,
} from '../../../src/extensions/zk/prover/development-zkey.js';
import { Folder } from '../../cli/folder.js';

vi.mock('../../../src/extensions/zk/tools/peers.js', async (original) => {
  const peers = await original<typeof import('../../../src/extensions/zk/tools/peers.js')>();
  return {
    ...peers,
    inPackage: (path: string) => peers.inPackage(path.replace('.zkey.br', '.missing')),
  };
});

const folder = new Folder();
vi.stubEnv('CONCORDAT_CACHE', folder.at('cache'));
afterAll(() => {
  vi.unstubAllEnvs();
  folder.remove();
});

it('a missing development proving key is generated into the cache, and equals the repository’s copy', {
  tags: 'long',
  timeout: 600_000,
}, async () => {
  const file = await cacheDevelopmentZkey();
  expect(developmentZkeyFile()).toBe(file);
  expect(developmentZkey().equals(developmentZkey('circuits/development.zkey.br'))).toBe(true);
});
