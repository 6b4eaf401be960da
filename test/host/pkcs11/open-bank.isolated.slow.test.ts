import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { fromHex, toHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { publicKeys } from '../../../src/crypto/keys/keys.js';
import { Token } from '../../../src/host/pkcs11/token.js';
import {
  enrolInToken,
  openTokenKeystore,
  type TokenKeystore,
} from '../../../src/host/pkcs11/token-keystore.js';
import { tlsTransport } from '../../../src/node/index.js';
import { build, ROOT } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { COUNTING_MACHINE } from '../../extensions/replication/node/ledger-api.js';
import { EmbeddedWorld, ROWS } from '../../node/bank/embedded-world.js';
import { BANKS, KEYS, suite } from '../../node/service/world.js';
import { createTokens, hasSoftHsm, MODULE, PIN } from './softhsm.js';

const folder = new Folder();
afterAll(() => folder.remove());

const options = (label: string, pin = PIN) => ({ module: MODULE, label, pin });
const { secrets } = KEYS[0]!;
let keystore: TokenKeystore;

/** Replaces a function of the PKCS#11 library that this thread has loaded, until the test ends. */
async function replaceInLibrary(name: string, replacement: (real: Call, ...args: unknown[]) => unknown) {
  const token = await Token.open(options('other'));
  const library = Reflect.get(token, 'library');
  token.close();
  const real = library[name].bind(library);
  const install = (value: Call) => Object.defineProperty(library, name, { configurable: true, value });
  install((...args) => replacement(real, ...args));
  restorers.push(() => install(real));
}

/** Returns the number of objects in a token, up to ten. */
async function countObjects(label: string): Promise<number> {
  const token = await Token.open(options(label));
  const library = Reflect.get(token, 'library');
  const session = Reflect.get(token, 'session');
  library.C_FindObjectsInit(session, []);
  const { length } = library.C_FindObjects(session, 10);
  token.close();
  return length;
}

type Call = (...args: unknown[]) => unknown;
const restorers: (() => void)[] = [];
afterEach(() => {
  for (const restore of restorers.splice(0)) restore();
});

beforeAll(async () => {
  if (!hasSoftHsm) return;
  createTokens(folder, ['a', 'other', 'guessed', 'stuck']);
  keystore = await enrolInToken(secrets, options('a'));
});

describe.skipIf(!hasSoftHsm)('a token keystore', () => {
  it('gives the same keys and signatures as the keystore, but never the identity key', async () => {
    const opened = await openTokenKeystore(keystore, { pin: PIN });
    expect(publicKeys(suite.bls, opened)).toEqual(publicKeys(suite.bls, secrets));
    expect(opened.vault).toEqual(secrets.vault);
    expect(opened.sign(utf8('x'))).toEqual(secrets.sign(utf8('x')));
    expect(() => opened.identity).toThrow('cannot be read');
    opened.erase();
    expect(() => opened.sign(utf8('x'))).toThrow(/erased|overwritten/);
  });

  it('opens only with its own token, and only unaltered', async () => {
    const open = (change: object) => openTokenKeystore({ ...keystore, ...change }, { pin: PIN });
    for (const label of ['other', 'none'])
      await expect(open({ label })).rejects.toMatchObject({ code: 'TOKEN_LOOKUP' });
    const wrapped = fromHex(keystore.wrapped);
    for (const bytes of [
      wrapped.subarray(1),
      ...[35, 100, 187].map((at) => wrapped.with(at, wrapped[at]! ^ 1)),
    ])
      await expect(open({ wrapped: toHex(bytes) })).rejects.toMatchObject({ code: 'TOKEN_FAILED' });
  });

  it.each([
    ['makes the key extractable', 1, { type: 0x162, value: true }, 'TOKEN_KEY_EXPOSED'],
    ['stores another key', 2, { type: 0x11, value: Buffer.alloc(32, 1) }, 'TOKEN_FAILED'],
  ])('is not made for a token that %s', async (_, bank, attribute, code) => {
    await replaceInLibrary('C_CreateObject', (real, session, template) =>
      real(
        session,
        (template as { type: number }[]).map((each) => (each.type === attribute.type ? attribute : each)),
      ),
    );
    await expect(enrolInToken(KEYS[bank]!.secrets, options('other'))).rejects.toMatchObject({ code });
    expect(await countObjects('other')).toBe(0);
  });
});

describe.skipIf(!hasSoftHsm)('an enrolment that fails', () => {
  const refuse = (): never => {
    throw new Error('CKR_DEVICE_ERROR');
  };

  it.each(['C_Sign', 'C_GenerateKey', 'C_Encrypt', 'C_Decrypt'])(
    'in %s leaves no key behind',
    async (name) => {
      await replaceInLibrary(name, refuse);
      await expect(enrolInToken(secrets, options('other'))).rejects.toMatchObject({ code: 'TOKEN_FAILED' });
      expect(await countObjects('other')).toBe(0);
    },
  );

  it('while its keystore is saved leaves no key behind', async () => {
    await expect(enrolInToken(secrets, options('other'), refuse)).rejects.toThrow('CKR_DEVICE_ERROR');
    expect(await countObjects('other')).toBe(0);
  });

  it('keeps the keys of an earlier enrolment', async () => {
    await expect(enrolInToken(secrets, options('a'), refuse)).rejects.toThrow('CKR_DEVICE_ERROR');
    expect(await countObjects('a')).toBe(2);
    (await openTokenKeystore(keystore, { pin: PIN })).erase();
  });

  it('names the keys that it cannot remove, and its own cause', async () => {
    await replaceInLibrary('C_DestroyObject', refuse);
    const fullDisk = (): never => {
      throw new Error('the disk is full');
    };
    await expect(enrolInToken(secrets, options('stuck'), fullDisk)).rejects.toMatchObject({
      detail: { code: 'TOKEN_KEYS_LEFT', id: toHex(secrets.publicIdentity()) },
      message: expect.stringMatching(/^the disk is full\. The token still has the keys/),
    });
  });
});

describe.skipIf(!hasSoftHsm)('a wrong PIN', () => {
  /** Opens the token in a new thread, which remembers nothing, and returns how that ended. */
  async function openInThread(pin: string): Promise<string> {
    build();
    const program = `
      const { parentPort, workerData: { url, options } } = require('node:worker_threads');
      import(url)
        .then(({ Token }) => Token.open(options))
        .then((token) => (token.close(), 'opened'), (error) => error.code)
        .then((end) => parentPort.postMessage(end));`;
    const url = pathToFileURL(join(ROOT, 'dist/host/pkcs11/token.js')).href;
    const worker = new Worker(program, { eval: true, workerData: { url, options: options('guessed', pin) } });
    const [[end]] = await Promise.all([once(worker, 'message'), once(worker, 'exit')]);
    return end;
  }

  it('is tried by one thread only, until a person logs in', async () => {
    const running = await openTokenKeystore(keystore, { pin: PIN });
    expect(await openInThread('000000')).toBe('TOKEN_PIN_REFUSED');
    for (const pin of ['000000', PIN]) expect(await openInThread(pin)).toBe('TOKEN_PIN_NOT_TRIED');
    (await Token.open({ ...options('guessed'), force: true })).close();
    expect(await openInThread(PIN)).toBe('opened');
    // The threads that have ended took no session of this one with them.
    expect(running.sign(utf8('x'))).toEqual(secrets.sign(utf8('x')));
    running.erase();
  });

  it('is not repeated to a token that does not report wrong PINs', async () => {
    await replaceInLibrary('C_GetTokenInfo', (real, slot) => ({ ...(real(slot) as object), flags: 0 }));
    for (const code of ['TOKEN_PIN_REFUSED', 'TOKEN_PIN_NOT_TRIED'])
      await expect(Token.open(options('guessed', '111111'))).rejects.toMatchObject({ code });
    (await Token.open(options('guessed'))).close();
  });
});

describe.skipIf(!hasSoftHsm)('a bank with a token, among banks without one', () => {
  let world: EmbeddedWorld;
  beforeEach(() => {
    world = new EmbeddedWorld();
  });
  afterEach(async () => {
    await world.closeAll();
    world.remove();
  });

  function useToken(): void {
    world.secret('a/keystore.json', keystore);
    world.alter('a/node.json', { keys: { keystore: 'keystore.json' } });
  }

  it('needs a PIN, which is never the password, and a keystore that others cannot change', async () => {
    await world.configure();
    useToken();
    await expect(world.open('a', { password: PIN })).rejects.toThrow('no PIN for the token');
    chmodSync(world.at('a/keystore.json'), 0o660);
    await expect(world.open('a', { pin: PIN })).rejects.toThrow('its mode is 660');
  });

  it('seals an epoch, submits to the log, and votes', async () => {
    await world.configure({ replication: { machine: '../machine.mjs' } });
    world.write('machine.mjs', COUNTING_MACHINE);
    useToken();
    await world.open('a', { pin: PIN });
    await world.open('bcd');
    expect((await world.seal(0))[0]).toMatchObject({ rows: ROWS, seal: { inputs: BANKS } });
    // Without d, every quorum needs the bank with the token.
    await world.bank('d').close({ force: true });
    const { log, decisions } = world.bank('a');
    expect(await log.submit([{ kind: 'count', payload: utf8('"x"') }])).toMatchObject([{ type: 'done' }]);
    const ballot = { id: 'q', subject: 'Adopt it', choice: 'approve' } as const;
    await Promise.all([...'abc'].map((bank) => world.bank(bank).decisions.vote(ballot)));
    expect(await decisions.decided('q')).toMatchObject({ outcome: 'approved' });
  });

  it('stops if the token fails in an epoch, and has that epoch and the next after a restart', async () => {
    await world.configure();
    useToken();
    let isPulled = false;
    await replaceInLibrary('C_Sign', (real, ...args) => {
      if (isPulled) throw new Error('CKR_DEVICE_REMOVED');
      return real(...args);
    });
    await world.open('a', { pin: PIN });
    await world.open('bcd');
    isPulled = true;
    for (const bank of BANKS) await world.bank(bank).requestEpoch();
    await expect(world.bank('a').closed).rejects.toMatchObject({
      detail: { code: 'TOKEN_FAILED', operation: 'sign', reason: 'CKR_DEVICE_REMOVED' },
    });
    isPulled = false;
    await world.open('a', { pin: PIN });
    // A bank that is still in this epoch would take the next request as one for this epoch.
    for (const bank of BANKS) expect(await world.result(bank, 0)).toMatchObject({ seal: { epoch: 0 } });
    expect((await world.seal(1))[0]).toMatchObject({ state: 'complete', rows: ROWS });
    expect(world.lines.filter(({ msg }) => ['evidence', 'amnesia'].includes(msg as string))).toEqual([]);
  });

  it('stops too if the token fails to renew an endorsement, which its links would only retry', async () => {
    await world.configure();
    useToken();
    let isBroken = false;
    await replaceInLibrary('C_Sign', (real, ...args) => {
      if (isBroken) throw new Error('CKR_DEVICE_ERROR');
      return real(...args);
    });
    const limits = { endorsementMs: 2000, heartbeatMs: 50 };
    await world.open('a', {
      pin: PIN,
      transport: tlsTransport({ listen: '127.0.0.1:0', peers: {}, limits }),
    });
    isBroken = true;
    await expect(world.bank('a').closed).rejects.toMatchObject({ detail: { reason: 'CKR_DEVICE_ERROR' } });
  });
});
