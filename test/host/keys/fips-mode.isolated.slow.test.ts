// These tests imitate a FIPS provider without scrypt and Ed25519, such as that of RHEL 9.
import { generateKeyPairSync, getFips, pbkdf2, pbkdf2Sync, scryptSync } from 'node:crypto';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { fipsNotice, nodeKeyDerivation } from '../../../src/host/keys/key-derivation.js';
import { expectTlsRuntime } from '../../../src/host/transport/runtime.js';
import { concordat } from '../../cli/built.js';
import { EmbeddedWorld } from '../../node/bank/embedded-world.js';

const { unsupported } = vi.hoisted(() => ({
  unsupported(): never {
    throw new Error('error:0308010C:digital envelope routines::unsupported');
  },
}));
vi.mock('node:crypto', async (original) => {
  const real = await original<typeof import('node:crypto')>();
  return {
    ...real,
    getFips: vi.fn(() => 1),
    scrypt: unsupported,
    pbkdf2: vi.fn(real.pbkdf2),
    generateKeyPairSync: vi.fn(real.generateKeyPairSync),
  };
});
afterEach(() => vi.resetAllMocks());

const password = new Uint8Array(16).fill(1);
const salt = new Uint8Array(32).fill(2);

it('scrypt gives the same key as OpenSSL does outside FIPS mode', async () => {
  const key = await nodeKeyDerivation({ function: 'scrypt', n: 1024, password, salt, length: 32 });
  expect(key).toEqual(new Uint8Array(scryptSync(password, salt, 32, { N: 1024, r: 8, p: 1 })));
});

it('PBKDF2 stays in OpenSSL', async () => {
  const key = await nodeKeyDerivation({ function: 'pbkdf2', iterations: 1000, password, salt, length: 32 });
  expect(key).toEqual(new Uint8Array(pbkdf2Sync(password, salt, 1000, 32, 'sha256')));
  expect(pbkdf2).toHaveBeenCalledOnce();
});

it('there is a notice in FIPS mode, and none outside it', () => {
  expect(fipsNotice()).toMatch(/not FIPS-validated.*scrypt/);
  vi.mocked(getFips).mockReturnValue(0);
  expect(fipsNotice()).toBeNull();
});

it('a provider is refused only if it lacks Ed25519', () => {
  expect(() => expectTlsRuntime()).not.toThrow();
  vi.mocked(generateKeyPairSync).mockImplementation(unsupported);
  expect(() => expectTlsRuntime()).toThrow(
    expect.objectContaining({ code: 'LINK_RUNTIME', message: expect.stringMatching(/FIPS mode.*Ed25519/) }),
  );
});

it('a node announces FIPS mode when it is checked and when it starts', async () => {
  const world = new EmbeddedWorld();
  onTestFinished(() => world.closeAll().finally(() => world.remove()));
  await world.configure();

  const { code, stderr } = await concordat(world.at('a'), 'node', 'check', '--embedded', '--log', 'new');
  expect([code, stderr]).toEqual([0, expect.stringContaining('not FIPS-validated')]);

  await world.open('a');
  expect(world.lines.map(({ msg }) => msg)).toContain('not FIPS-validated');
});
