import { chmodSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { readTokenKeystore } from '../../../src/host/pkcs11/token-keystore.js';
import { Folder } from '../../cli/folder.js';
import { LACKS_MODES } from '../../platform.js';

const folder = new Folder();
afterAll(() => folder.remove());

const module = folder.write('vendor.so', '');
const KEYSTORE = { format: 'concordat-token-keystore', version: 1, module, label: 'north', wrapped: '00ff' };

function read(content: object, mode = 0o600) {
  const file = folder.write('keystore.json', content);
  chmodSync(file, mode);
  return readTokenKeystore(file);
}

it('tells a token keystore from an encrypted one', () => {
  expect(read(KEYSTORE)).toEqual(KEYSTORE);
  expect(read({ crypto: {}, version: 4 })).toBeNull();
});

it.each([{ module: 'vendor.so' }, { version: '1' }, { wrapped: '0' }, { pin: '123456' }])(
  'names the member that is wrong in %j',
  (change) =>
    expect(() => read({ ...KEYSTORE, ...change })).toThrow(`"${Object.keys(change)[0]}" is damaged`),
);

it.skipIf(LACKS_MODES)('names no library that another user could have chosen or changed', () => {
  expect(() => read(KEYSTORE, 0o660)).toThrow('its mode is 660');
  const open = folder.write('open.so', '');
  chmodSync(open, 0o666);
  expect(() => read({ ...KEYSTORE, module: open })).toThrow('anybody may change it');
});
