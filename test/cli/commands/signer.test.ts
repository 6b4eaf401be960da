import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { fromHex } from '../../../src/crypto/encoding/bytes.js';
import { createBankKeystore } from '../../../src/crypto/keys/bank-keystore.js';
import { deriveSecrets, generateMnemonic, publicKeys } from '../../../src/crypto/keys/keys.js';
import { Token } from '../../../src/node/pkcs11/token.js';
import { connectSigner } from '../../../src/node/signer/connect.js';
import { decisionService } from '../../../src/node/signer/decision-service.js';
import type { SignerOptions } from '../../../src/node/signer/options.js';
import { replicaService } from '../../../src/node/signer/replica-service.js';
import { createConsortium } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import { manifestDocument } from '../../../src/protocol/seal/documents.js';
import { decisionDocument, verifyDecision } from '../../../src/replication/decisions/document.js';
import { MemoryStore } from '../../../src/replication/state/store.js';
import { PAYMENT_MACHINE as machine, payment } from '../../../src/sim/replication/payments.js';
import { fixture as base, expectOneWord } from '../../node/signer/attacks.js';
import { endOf, inWorld, type World } from '../../node/signer/world.js';
import { LEDGER } from '../../protocol/fixtures/network.js';
import { build, concordat, ROOT, refusal } from '../built.js';

const MODULE = process.env.SOFTHSM2_MODULE ?? '/usr/lib/softhsm/libsofthsm2.so';
/** Debian's softhsm2, and `npm install --no-save pkcs11js@2.1.6`. Who names the library wants the test to run. */
const hasToken =
  process.env.SOFTHSM2_MODULE !== undefined ||
  (existsSync(MODULE) &&
    (await endOf(Token.open({ module: '/none', label: '', pin: '' }))) === 'TOKEN_FAILED');

const { suite } = base;
const random = new Random(1);
const mnemonic = generateMnemonic(random.bytes(32));
const keys = base.secrets
  .with(0, deriveSecrets(mnemonic))
  .map((secrets) => ({ secrets, publicKeys: publicKeys(suite.bls, secrets) }));
// The process has a real clock: no timer of it runs out, however loaded the machine is.
const parameters = { delta: 60_000 };
const fixture = {
  ...base,
  ...createConsortium({
    name: 'apart',
    ids: ['a', 'b', 'c', 'd'],
    faults: 1,
    schema: LEDGER,
    suite,
    random,
    keys,
    parameters,
  }),
};
const keystore = createBankKeystore(mnemonic, suite.bls, {
  password: 'correct horse',
  random: (length) => random.bytes(length),
  cost: 10,
});

const RUN =
  'signer run --manifest manifest.json --bank a --directory a --anchor anchor --socket socket'.split(' ');
const KEYSTORE = ['--keystore', 'keystore.json', '--password-file', 'password'];
const TOKEN = ['--pkcs11', MODULE, '--token', 'bank', '--pin-file', 'pin', '--wrapped', 'wrapped.json'];

let child: ChildProcess | undefined;
beforeAll(build, 300_000);
afterEach(() => {
  child?.kill('SIGKILL');
  vi.unstubAllEnvs();
});

async function prepare(world: World, options: Partial<SignerOptions> = {}): Promise<void> {
  world.folder.write('manifest.json', manifestDocument(fixture.manifest));
  world.folder.write('keystore.json', keystore);
  world.folder.write('password', 'correct horse');
  await world.openAll(options, [1, 2, 3]);
}

async function start(world: World, ...flags: string[]): Promise<void> {
  child = spawn(process.execPath, [join(ROOT, 'dist/cli/main.js'), ...RUN, ...flags], {
    cwd: world.folder.path,
  });
  expect(String(await Promise.race([once(child.stdout!, 'data'), once(child.stderr!, 'data')]))).toMatch(
    /^listening/,
  );
  await world.host(0, await connectSigner(world.folder.at('socket')));
}

async function stop(signal: NodeJS.Signals): Promise<unknown> {
  child!.kill(signal);
  return (await once(child!, 'exit'))[0];
}

describe('concordat signer', () => {
  it('seals epochs for a host without keys, also when it is killed between record and answer', () =>
    inWorld(fixture, async (world) => {
      await prepare(world);
      await start(world, ...KEYSTORE, '--record', 'new');
      expect(refusal(await concordat(world.folder.path, ...RUN, ...KEYSTORE), 1)).toMatch(
        /has this store open/,
      );
      // Its first signature is recorded, and reaches no bank.
      const isSigned = ({ type }: { type: string }) => type === 'new-view' || type === 'commitment';
      world.passes = ({ from, message }) => from !== 0 || !message || !isSigned(message);
      world.begin();
      await world.carryUntil(() => world.said(0).some(isSigned));
      await stop('SIGKILL');
      await world.carryUntil(() => world.failures[0] === 'SIGNER_UNREACHABLE');
      world.passes = () => true;
      await start(world, ...KEYSTORE);
      for (const { from, to, message } of [...world.carried])
        if (to === 0 && message) world.accomplice(from, 0, { message });
      void endOf(world.hosts[0]!.reconcile(fixture.datasets[0]!));
      await sealedByAll(world, 0);
      world.begin();
      await sealedByAll(world, 1);
      expectOneWord(world, 0);
      expect(await stop('SIGTERM')).toBe(0);
      expect(existsSync(world.folder.at('socket'))).toBe(false);
    }));

  it('prints one document with --json, and its lines on stderr', () =>
    inWorld(fixture, async (world) => {
      await prepare(world);
      const args = [join(ROOT, 'dist/cli/main.js'), ...RUN, ...KEYSTORE, '--record', 'new', '--json'];
      child = spawn(process.execPath, args, { cwd: world.folder.path });
      const [stdout, stderr] = [text(child.stdout!), text(child.stderr!)];
      await once(child.stdout!, 'readable');
      expect(await stop('SIGTERM')).toBe(0);
      expect(JSON.parse(await stdout)).toEqual({ version: 1, bank: 'a', socket: 'socket' });
      expect(await stderr).toMatch(/^listening/);
    }));

  it('runs the services of the guide, as they stand there', () =>
    inWorld(fixture, async (world) => {
      const { folder } = world;
      const permit = () => true;
      const replica = replicaService(() => ({
        engine: 'linear',
        store: new MemoryStore(),
        machine,
        permit,
      }));
      await prepare(world, { services: [decisionService({ permit }), replica] });
      mkdirSync(folder.at('node_modules'));
      symlinkSync(ROOT, folder.at('node_modules/concordat'));
      folder.write(
        'services.mjs',
        /```js\n(.*?)```/s.exec(readFileSync(join(ROOT, 'docs/guides/signer.md'), 'utf8'))![1]!,
      );
      folder.write(
        'machine.mjs',
        "export { PAYMENT_MACHINE as machine } from './node_modules/concordat/dist/sim/replication/payments.js';",
      );
      await start(world, ...KEYSTORE, '--record', 'new', '--services', 'services.mjs');
      const host = world.hosts[0]!;
      let end = '';
      void endOf(host.submit([payment({ from: 'a', to: 'b', amount: 1 })])).then((how) => {
        end = how;
      });
      await world.carryUntil(() => end !== '');
      expect(end).toBe('done');

      const vote = {
        id: 'schema-2',
        subject: 'Adopt schema 2',
        attempt: 1,
        choice: 'approve',
        reason: '',
      } as const;
      for (const other of [{ subject: 'Pay me' }, { choice: 'reject' }, { attempt: 2 ** 32 - 1 }] as const)
        expect(await endOf(host.vote({ ...vote, ...other }))).toBe('SIGNER_REFUSED');
      for (const each of world.hosts.slice(0, 3)) await each.vote(vote);
      while (!(await host.decision(vote.id))!.certificate) await world.run(10);
      const document = decisionDocument(fixture.manifest, (await host.decision(vote.id))!);
      expect(verifyDecision(fixture.manifest, document).outcome).toBe('approved');
      expect(await stop('SIGTERM')).toBe(0);
    }));

  it.skipIf(!hasToken)('seals an epoch with the identity key in SoftHSM, and no keystore', () =>
    inWorld(fixture, async (world) => {
      const { folder } = world;
      await prepare(world);
      mkdirSync(folder.at('tokens'));
      vi.stubEnv(
        'SOFTHSM2_CONF',
        folder.write('softhsm.conf', `directories.tokendir = ${folder.at('tokens')}\n`),
      );
      for (const label of ['bank', 'other'])
        execFileSync('softhsm2-util', [
          '--init-token',
          '--free',
          '--label',
          label,
          '--pin',
          '123456',
          '--so-pin',
          '654321',
        ]);
      const enrol = () => concordat(folder.path, 'signer', 'enrol', ...KEYSTORE, ...TOKEN);
      folder.write('pin', '000000');
      expect(refusal(await enrol(), 1)).toMatch(/CKR_PIN_INCORRECT/);
      folder.write('pin', '123456');
      expect(await enrol()).toMatchObject({ code: 0, stderr: '' });
      world.wipe('keystore.json');

      const wrapped = fromHex(folder.json('wrapped.json').wrapped!);
      const unwrap = async (label: string, bytes: Uint8Array) => {
        const token = await Token.open({ module: MODULE, label, pin: '123456' });
        try {
          return token.unwrap(bytes, suite).secrets;
        } finally {
          token.close();
        }
      };
      const secrets = await unwrap('bank', wrapped);
      expect(secrets.vault).toEqual(keys[0]!.secrets.vault);
      expect(secrets.identity).not.toEqual(keys[0]!.secrets.identity);
      for (const label of ['other', 'none']) expect(await endOf(unwrap(label, wrapped))).toBe('TOKEN_LOOKUP');
      for (const bytes of [
        wrapped.subarray(1),
        ...[35, 100, 187].map((at) => wrapped.with(at, wrapped[at]! ^ 1)),
      ])
        expect(await endOf(unwrap('bank', bytes))).toBe('TOKEN_FAILED');

      // A token that does not keep what it is given: it makes the key extractable, or holds another one.
      const name = 'pkcs11js';
      const { PKCS11, CKA_EXTRACTABLE, CKA_VALUE } = (await import(name)).default;
      const create = PKCS11.prototype.C_CreateObject;
      for (const [bank, type, value, code] of [
        [1, CKA_EXTRACTABLE, true, 'TOKEN_KEY_EXPOSED'],
        [2, CKA_VALUE, Buffer.alloc(32, 1), 'TOKEN_FAILED'],
      ]) {
        const token = await Token.open({ module: MODULE, label: 'other', pin: '123456' });
        const library = Reflect.get(token, 'library');
        Object.defineProperty(library, 'C_CreateObject', {
          value: (session: unknown, template: { type: number }[]) =>
            create.call(
              library,
              session,
              template.map((each) => (each.type === type ? { type, value } : each)),
            ),
        });
        const end = await endOf((async () => token.enrol(keys[bank]!.secrets))());
        token.close();
        expect(end).toBe(code);
      }

      await start(world, ...TOKEN, '--record', 'new');
      world.begin();
      await sealedByAll(world, 0);
      expect(await stop('SIGTERM')).toBe(0);
    }),
  );

  it.each([
    [['signer'], /required: run, enrol/],
    [RUN, /either from --keystore/],
    [[...RUN, ...KEYSTORE, ...TOKEN], /either from --keystore/],
    [RUN.filter((word) => !word.endsWith('anchor')), /--no-anchor/],
  ])('says what is missing (%#)', async (args, line) => {
    expect(refusal(await concordat(ROOT, ...args), 2)).toMatch(line);
  });
});

async function sealedByAll(world: World, epoch: number): Promise<void> {
  const seals = () =>
    world.outputs.flat().flatMap((each) => (each.type === 'sealed' && each.epoch === epoch ? [each] : []));
  await world.carryUntil(() => seals().length === 4);
  for (const { inputs, outcome } of seals())
    expect([inputs, outcome?.root]).toEqual([[0, 1, 2, 3], seals()[0]!.seal.root]);
}
