// SoftHSM never locks a PIN, so the token is a mock. It sets one flag at a time, as OpenSC and openCryptoki do.
import { chmodSync } from 'node:fs';
import { Command } from 'commander';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { define } from '../../../src/cli/commands/token.js';
import { keystoreTerminal } from '../../../src/cli/secret-input.js';
import { Token } from '../../../src/host/pkcs11/token.js';
import { Folder } from '../../cli/folder.js';

const token = vi.hoisted(() => ({ triesLeft: 3 }));

vi.mock('../../../src/system/optional-packages.js', async (original) => {
  const FLAGS_BY_TRIES_LEFT = [0x4_0000, 0x2_0000, 0x1_0000, 0];
  class PKCS11 {
    load() {}
    C_Initialize() {}
    C_CloseSession() {}
    C_GetSlotList = () => [Buffer.alloc(8)];
    C_OpenSession = () => Buffer.alloc(8);
    C_GetTokenInfo = () => ({ label: 'north', flags: FLAGS_BY_TRIES_LEFT[token.triesLeft] });
    C_Login() {
      token.triesLeft--;
      throw new Error('CKR_PIN_INCORRECT');
    }
  }
  return { ...(await original()), importPackages: async () => ({ default: { PKCS11 } }) };
});

const folder = new Folder();
afterAll(() => folder.remove());
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

const module = folder.write('vendor.so', '');
const keystore = folder.write('north.keystore.json', {
  format: 'concordat-token-keystore',
  version: 1,
  module,
  label: 'north',
  wrapped: '00ff',
});

const pinFile = folder.write('pin', 'mistyped');
for (const file of [module, keystore, pinFile]) chmodSync(file, 0o600);

function logIn(...flags: string[]) {
  const command = new Command();
  define(command);
  return command.parseAsync(['login', keystore, ...flags], { from: 'user' });
}

it.each([
  [3, 'TOKEN_PIN_REFUSED', 2],
  [2, 'TOKEN_PIN_NOT_TRIED', 2],
  [1, 'TOKEN_PIN_NOT_TRIED', 1],
  [0, 'TOKEN_PIN_NOT_TRIED', 0],
])('a start with a new wrong PIN and %i tries left gives %s, and leaves %i', async (before, code, after) => {
  token.triesLeft = before;
  await expect(Token.open({ module, label: 'north', pin: `pin ${before}` })).rejects.toMatchObject({ code });
  expect(token.triesLeft).toBe(after);
});

it('a script that repeats `token login` leaves the final try to a person', async () => {
  token.triesLeft = 3;
  for (let i = 0; i < 2; i++) await expect(logIn('--pin-file', pinFile)).rejects.toThrow('refused the PIN');
  await expect(logIn('--pin-file', pinFile)).rejects.toThrow('only a typed one is tried');
  vi.stubEnv('CONCORDAT_PIN', 'mistyped');
  await expect(logIn()).rejects.toThrow('only a typed one is tried');
  expect(token.triesLeft).toBe(1);

  vi.stubEnv('CONCORDAT_PIN', undefined);
  vi.spyOn(keystoreTerminal, 'askPin').mockResolvedValue('typed');
  await expect(logIn()).rejects.toThrow('refused the PIN');
  expect(token.triesLeft).toBe(0);
});
