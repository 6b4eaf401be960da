// The checks of a first setup, on files that a carrier or a bank has altered.
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { nobleBls } from '../../../src/crypto/bls/noble.js';
import { fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { identity } from '../../../src/crypto/keys/identity.js';
import { deriveSecrets, generateMnemonic } from '../../../src/crypto/keys/keys.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import { concordat, refusal } from '../../cli/built.js';
import { banks, password, schema } from '../../cli/commands/setup-fixture.js';
import { fingerprintsIn } from '../../cli/fingerprints.js';
import { Folder } from '../../cli/folder.js';
import { SetupSteps } from './setup-steps.js';

const complete = new Folder();
let folder = complete;
const steps = () => new SetupSteps(folder.path, password);
const propose = (settings: Settings = {}, ids = banks) =>
  steps().propose(ids, { profile: 'shared', ...settings });
const run = (line: string) => concordat(folder.path, ...line.split(' '));
const stranger = deriveSecrets(generateMnemonic(new Uint8Array(32).fill(7)));

beforeAll(async () => {
  vi.stubEnv('CONCORDAT_PASSWORD', password);
  folder.write('schema.json', schema);
  for (const bank of banks) await run(`keygen --profile shared --id ${bank} --kdf-cost 10`);
  propose();
  for (const bank of banks) await steps().reveal(bank);
  for (const bank of banks) await steps().sign(bank);
});
beforeEach(() => {
  vi.stubEnv('CONCORDAT_PASSWORD', password);
  folder = complete.copy();
});
afterEach(() => folder.remove());
afterAll(() => {
  complete.remove();
  vi.unstubAllEnvs();
});

describe('a proposal is refused', () => {
  it('when its schema trusts a bank that is not among them', () => {
    const city = { type: 'string', resolve: { authority: ['bank-a', 'bank-x'] } };
    folder.write('schema.json', { ...schema, fields: { ...schema.fields, city } });
    expect(propose).toThrow(/fields\.city\.resolve\.authority: no bank is called "bank-x"/);
  });

  it('with more faults than the banks can tolerate, a long name, or the role of a stranger', () => {
    expect(() => propose({ faults: 2 })).toThrow('4 banks tolerate at most 1');
    expect(() => propose({ faults: 1 }, banks.slice(1))).toThrow('3 banks tolerate at most 0');
    expect(() => propose({ name: 'é'.repeat(129) })).toThrow('name of the consortium is not a text of');
    const roles = folder.write('roles.json', [{ name: 'payer', banks: ['bank-z'] }]);
    expect(() => propose({ roles })).toThrow('no bank bank-z');
  });

  it('when a key’s possession is not proven', () => {
    folder.alter('bank-b.pub.json', { possession: folder.json('bank-c.pub.json').possession });
    expect(propose).toThrow(/BLS key of bank-b is refused: .*possession/);
  });

  it('when a key cancels another, is the point at infinity, or is no point', () => {
    const point = (bank: string) => bls12_381.G1.Point.fromHex(folder.json(`${bank}.pub.json`).bls!);
    const cancelling = point('bank-d').subtract(point('bank-a')).toHex(true);
    for (const bls of [cancelling, `c0${'00'.repeat(47)}`, 'ff'.repeat(48), '00'.repeat(48)]) {
      folder.alter('bank-d.pub.json', { bls });
      expect(propose).toThrow('BLS key of bank-d is refused');
    }
  });

  it.each(['bls', 'identity', 'vrf', 'x25519', 'genesisCommitment'])('when two banks have one %s', (what) => {
    const { [what]: value, possession } = folder.json('bank-a.pub.json');
    folder.alter('bank-c.pub.json', { [what]: value, ...(what === 'bls' && { possession }) });
    expect(propose).toThrow(`bank-c and bank-a have the same ${what}`);
  });

  it.each<[string, object]>([
    ['id', { id: '' }],
    ['id', { id: 'bank\u0007' }],
    ['id', { id: 'x'.repeat(65) }],
    ['bls', { bls: 'ab' }],
    ['bls', { bls: 'AB'.repeat(48) }],
    ['identity', { identity: null }],
    ['genesisNonce', { genesisNonce: undefined }],
    ['more', { more: 1 }],
    ['version', { version: '1' }],
  ])('when "%s" of a public-key file is malformed: %j', (field, changes) => {
    folder.alter('bank-b.pub.json', changes);
    expect(propose).toThrow(`bank-b.pub.json: "${field}"`);
  });

  it('when a file is not JSON or has another format', () => {
    for (const [text, reason] of [
      ['[1]', '"format" is none of'],
      ['{"format": ', ':1:12: not JSON'],
      [folder.text('bank-b.reveal.json'), '"format" is not concordat-public-keys'],
    ] as const) {
      folder.write('bank-b.pub.json', text);
      expect(propose).toThrow(reason);
    }
  });

  it('when it was stored, and altered since', async () => {
    folder.alter('manifest.proposal.json', { faults: 0 });
    await expect(steps().reveal('bank-a')).rejects.toThrow('"digest" is not that of the proposal');
  });
});

describe('a share is not revealed', () => {
  it('for a proposal that has other keys of the bank than it published', async () => {
    for (const changes of [
      { identity: toHex(identity.publicKey(stranger.identity)) },
      {
        bls: toHex(nobleBls.publicKey(stranger.bls)),
        possession: toHex(nobleBls.provePossession(stranger.bls)),
      },
      { genesisCommitment: '11'.repeat(32) },
    ]) {
      folder.alter('bank-a.pub.json', changes);
      propose();
      folder.write('bank-a.pub.json', complete.text('bank-a.pub.json'));
      await expect(steps().reveal('bank-a')).rejects.toThrow('of bank-a differ in');
    }
  });

  it('by a bank that the proposal does not have', async () => {
    propose({ faults: 0 }, banks.slice(1));
    await expect(steps().reveal('bank-a')).rejects.toThrow('no bank of the proposal is called bank-a');
  });

  it('from an altered keystore', async () => {
    const keystore = folder.text('bank-a.keystore.json');
    for (const name of ['message', 'iv', 'salt', 'pubkey']) {
      const field = new RegExp(`(?<="${name}": ")[0-9a-f](?=[0-9a-f]+")`, 'g');
      folder.write(
        'bank-a.keystore.json',
        keystore.replace(field, (digit) => (digit === '0' ? '1' : '0')),
      );
      await expect(steps().reveal('bank-a')).rejects.toThrow('keystore was altered');
    }
  });
});

describe('a signature is not given', () => {
  const expectRefused = (reason: string) => expect(steps().sign('bank-a')).rejects.toThrow(reason);

  it('while a share is missing', async () => {
    rmSync(folder.at('bank-c.reveal.json'));
    await expectRefused('no share yet from bank-c');
  });

  it('when a share is not the one committed to', async () => {
    for (const genesisShare of ['22'.repeat(32), folder.json('bank-d.reveal.json').genesisShare]) {
      folder.alter('bank-c.reveal.json', { genesisShare });
      await expectRefused('share of bank-c is not the one it committed to');
    }
  });

  it('for a proposal that the shares were not revealed for', async () => {
    propose({ name: 'Other' });
    await expectRefused('bank-a revealed its share for another');
  });

  it('with the keystore of another bank', async () => {
    folder.write('bank-a.keystore.json', folder.text('bank-b.keystore.json'));
    await expectRefused('the keystore is not that of bank-a');
  });
});

describe('a manifest is refused', () => {
  const assemble = () => steps().assemble();

  it('while a signature is missing', () => {
    rmSync(folder.at('bank-d.signature.json'));
    expect(assemble).toThrow('no signature yet from bank-d');
  });

  it('with a signature of another manifest, also when it is said to be of this one', () => {
    const { consortiumId, signature } = folder.json('bank-a.signature.json');
    folder.alter('bank-b.signature.json', { consortiumId: '44'.repeat(32) });
    expect(assemble).toThrow('bank-b signed another manifest');
    for (const forged of [signature, toHex(identity.sign(stranger.identity, fromHex(consortiumId!)))]) {
      folder.alter('bank-b.signature.json', { consortiumId, signature: forged });
      expect(assemble).toThrow('the signature of bank-b is not valid');
    }
  });

  it.each(['reveal', 'signature'])('with the %s of a bank that the proposal does not have', (kind) => {
    folder.write(`bank-e.${kind}.json`, { ...folder.json(`bank-a.${kind}.json`), id: 'bank-e' });
    expect(assemble).toThrow(/no bank .* called bank-e/);
  });
});

describe('node init', () => {
  function agree(terms: object = {}): void {
    const addresses = Object.fromEntries(banks.map((bank) => [bank, `${bank}:7400`]));
    const fingerprints = fingerprintsIn(folder.path, banks);
    folder.write('consortium.json', {
      schema: 'schema.json',
      profile: 'shared',
      banks: addresses,
      fingerprints,
      ...terms,
    });
  }
  const INIT = 'node init consortium.json --bank bank-a --out . --exchange .';

  it('finishes a setup from the files of its steps, but reveals no share for a second proposal', async () => {
    agree({ name: 'Other' });
    expect((await run(INIT)).stderr).toContain('bank-a.reveal.json: it belongs to another setup');
    expect(folder.text('bank-a.reveal.json')).toBe(complete.text('bank-a.reveal.json'));
    agree();
    expect(await run(INIT)).toMatchObject({ code: 0 });
    expect(folder.json('manifest.json')).toEqual(manifestDocument(steps().assemble()));
  });

  it.each(['private', 'guarded'])(
    'signs no shared manifest with keys that were made for %s',
    async (profile) => {
      for (const bank of banks) {
        for (const kind of ['pub', 'reveal', 'signature']) rmSync(folder.at(`${bank}.${kind}.json`));
        await run(`keygen --keystore ${bank}.keystore.json --profile ${profile}`);
      }
      agree();
      expect(refusal(await run(INIT), 2)).toContain('bank-a.pub.json: it belongs to another setup');

      // Nor does a bank whose own keys fit.
      mkdirSync(folder.at('own'));
      renameSync(folder.at('bank-a.keystore.json'), folder.at('own/bank-a.keystore.json'));
      rmSync(folder.at('bank-a.pub.json'));
      const { code, stderr } = await run(INIT.replace('--out .', '--out own'));
      expect([code, stderr]).toEqual([1, expect.stringContaining(`bank-d made keys for ${profile}`)]);
      expect(existsSync(folder.at('own/bank-a.reveal.json'))).toBe(false);
    },
  );

  it('gives a new consortium no protocol that is out of use', async () => {
    agree({ protocol: 9 });
    expect(refusal(await run(INIT), 2)).toContain('protocol');
  });
});

it('a dry run neither overwrites a real manifest, nor verifies under it', async () => {
  folder.write('manifest.json', manifestDocument(steps().assemble()));
  const manifest = folder.text('manifest.json');
  for (const bank of banks) folder.write(`${bank}.csv`, 'id,city\n1,Rome\n2,Oslo\n');
  const reconcile = `reconcile --schema schema.json ${banks.map((bank) => `${bank}.csv`).join(' ')}`;
  expect(refusal(await run(`${reconcile} --out .`), 2)).toContain('it is not the manifest of a dry run');
  expect(folder.text('manifest.json')).toBe(manifest);
  expect(await run(reconcile)).toMatchObject({ code: 0 });
  expect(refusal(await run('verify --manifest manifest.json out/seal.json'), 1)).toContain('does not verify');
});
