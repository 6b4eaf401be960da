import { afterAll, describe, expect, it, vi } from 'vitest';
import { openProver } from '../../../src/extensions/zk/index.js';
import { exitCodeOf } from '../../../src/report/terminal/failure.js';
import { Folder } from '../../cli/folder.js';

vi.mock('../../../src/extensions/zk/tools/peers.js', async (original) => {
  const peers = await original<typeof import('../../../src/extensions/zk/tools/peers.js')>();
  return {
    ...peers,
    inPackage: (path: string) => peers.inPackage(path.replace('.zkey.br', '.missing')),
    // The fast tests run without snarkjs and circom, which only the generation of the key needs.
    peerFolder: (name: 'snarkjs' | 'circom2') => name,
  };
});

const folder = new Folder();
vi.stubEnv('CONCORDAT_CACHE', folder.at('cache'));
afterAll(() => {
  vi.unstubAllEnvs();
  folder.remove();
});

describe('the development proving key in an installed package', () => {
  it('is missing at first, and the error says in one line how to generate it', async () => {
    const error = await openProver({ keys: 'development' }).catch((error: unknown) => error);
    expect(exitCodeOf(error)).toBe(2);
    expect(error).toMatchObject({
      code: 'ZK_DEVELOPMENT_KEY_MISSING',
      message:
        'the development proving key is not part of the package; generate it once with: npx --no concordat ceremony development-key',
    });
  });
});
