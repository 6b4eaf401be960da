import { existsSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { bytes, encode, u53 } from '../../../src/crypto/encoding/encoding.js';
import { BankSecrets, type SecretBytes } from '../../../src/crypto/keys/keys.js';
import { type PostQuantumName, postQuantumSeed } from '../../../src/crypto/keys/post-quantum.js';
import { epochRequestCodec } from '../../../src/node/host/signer-requests.js';
import { loadPostQuantum } from '../../../src/node/post-quantum/schemes.js';
import { SealSignatureCollector } from '../../../src/node/service/signature-collector.js';
import { readSetupFile } from '../../../src/node/setup/bank-files.js';
import { LocalSigner } from '../../../src/node/signer/local-signer.js';
import { serveSigner } from '../../../src/node/signer/serve.js';
import { Manifest } from '../../../src/protocol/config/manifest.js';
import { checkCrossSignatures } from '../../../src/protocol/config/post-quantum-keys.js';
import { buildManifestBody, revealShare, signManifest } from '../../../src/protocol/config/setup.js';
import { revealDocument, signatureDocument } from '../../../src/protocol/config/setup-documents.js';
import { KeyRotation, rotationRequest } from '../../../src/protocol/reconfiguration/key-rotation.js';
import { checkCosignatures } from '../../../src/protocol/seal/cosignatures.js';
import { readManifest, readSeal, sealDocument } from '../../../src/protocol/seal/documents.js';
import { resultStatement, type Seal, sealCodec } from '../../../src/protocol/seal/seal.js';
import { statementDigest } from '../../../src/protocol/signing/statement.js';
import { codeOf } from '../../code-of.js';
import { BANKS, KEYS, MANIFEST, newKeys, PASSWORD, suite, until, World } from '../../node/service/world.js';
import { IS_LONG } from '../../sweep.js';
import { concordat, refusal } from '../built.js';

// Restart, rotation, and signers run only in `npm run test:long`. POST_QUANTUM=slh-dsa-128s selects the other scheme.
const long = it.runIf(IS_LONG);
const NAME = (process.env.POST_QUANTUM ?? 'ml-dsa-65') as PostQuantumName;
const timeout = NAME === 'ml-dsa-65' ? 240_000 : 1_800_000;
const scheme = await loadPostQuantum(NAME);
const world = new World();
const run = (line: string) => concordat(world.path, ...line.split(' '));
const all = (kind: string) => BANKS.map((bank) => `${bank}.${kind}.json`).join(' ');
const fileOf = (bank: string, epoch = 0) => `${bank}/results/00000${epoch}.cosignatures.json`;
const signaturesIn = (file: string): { bank: string; signature: string }[] =>
  existsSync(world.at(file)) ? JSON.parse(world.text(file)).signatures : [];
const gathered = (banks: string, epoch: number) =>
  vi.waitUntil(() => [...banks].every((bank) => signaturesIn(fileOf(bank, epoch)).length === 4), timeout);
const VERIFY = 'verify --manifest manifest.json a/results/000000/seal.json';
let manifest: Manifest;
let seal: Seal;

async function must(line: string) {
  const { code, stdout, stderr } = await run(`${line} --json`);
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout);
}

beforeAll(async () => {
  vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
  // All four are to sign: nothing goes on without one that is late.
  await world.configure({ epochs: { gatherMs: 600_000 } });
  const fields = { k: { type: 'integer' }, v: { type: 'string' } };
  world.write('schema.json', { name: 'x', version: 1, absence: 'abstain', key: ['k'], fields });
  for (const [i, bank] of BANKS.entries()) {
    world.secret(`${bank}.keystore.json`, KEYS[i]!.keystore);
    await must(`keygen --keystore ${bank}.keystore.json --profile shared --post-quantum ${NAME}`);
  }
  await must(`manifest --profile shared --schema schema.json --delta 5000 ${all('pub')}`);
  // Bank a by the commands; the others without opening their keystores again.
  const { proposal } = readSetupFile(world.at('manifest.proposal.json'), ['proposal']);
  const reveals = BANKS.map((bank, i) =>
    revealShare(
      proposal,
      readSetupFile(world.at(`${bank}.pub.json`), ['keys']).keys,
      suite.bls,
      KEYS[i]!.secrets,
    ),
  );
  for (const i of [1, 2, 3]) {
    const signature = signManifest(
      buildManifestBody(proposal, reveals),
      reveals[i]!,
      KEYS[i]!.secrets,
      suite,
    );
    world.write(`${BANKS[i]}.reveal.json`, revealDocument(reveals[i]!));
    world.write(`${BANKS[i]}.signature.json`, signatureDocument(signature));
  }
  for (const step of ['reveal', `sign ${all('reveal')}`])
    await must(`${step} --keystore a.keystore.json manifest.proposal.json`);
  await must(`manifest manifest.proposal.json ${all('reveal')} ${all('signature')}`);
  for (const bank of BANKS) world.write(`${bank}/manifest.json`, world.text('manifest.json'));
  await world.start(BANKS, { log: 'new' });
  world.request(BANKS);
  await world.sealed(BANKS, 0);
  await gathered('abcd', 0);
  manifest = readManifest(world.json('manifest.json'), suite);
  seal = readSeal(world.json('a/results/000000/seal.json'), manifest);
}, timeout);
afterAll(async () => {
  await world.halt();
  world.remove();
  vi.unstubAllEnvs();
});

describe('post-quantum keys', () => {
  it('depend on the vault, and on no secret that has a public half', () => {
    const { bls, identity, vrf, x25519, vault } = KEYS[0]!.secrets;
    const seed = (secrets: SecretBytes) => postQuantumSeed(new BankSecrets(secrets), NAME);
    expect(seed({ bls, identity, vrf, x25519, vault: bls })).not.toEqual(seed(KEYS[0]!.secrets));
    expect(seed({ bls: vrf, identity: bls, vrf: bls, x25519: bls, vault })).toEqual(seed(KEYS[0]!.secrets));
  });

  it('cannot be taken out of a manifest', () => {
    const banks = manifest.banks.map(({ postQuantum: _, ...bank }) => bank);
    expect(codeOf(() => Manifest.assemble({ ...manifest.body, banks }, manifest.signatures, suite))).toBe(
      'MANIFEST_SIGNATURE_INVALID',
    );
  });

  it('survive the encoding of a manifest', () => {
    expect(Manifest.decode(manifest.encode(), suite).banks).toEqual(manifest.banks);
  });

  it.each(['id', 'bls', 'identity', 'vrf', 'x25519', 'postQuantum'] as const)(
    'vouch for no other %s',
    (what) => {
      const bank = { ...manifest.banks[0]!, [what]: manifest.banks[1]![what] };
      expect(codeOf(() => checkCrossSignatures([bank], scheme))).toBe('CROSS_SIGNATURE_INVALID');
    },
  );

  it('are refused at setup when missing, copied or moved', async () => {
    for (const [change, reason] of [
      [{ postQuantum: undefined }, /all need one/],
      [{ postQuantum: world.json('b.pub.json').postQuantum }, /same post-quantum key/],
      [{ id: 'e' }, /signed the classical keys of e/],
    ] as const) {
      world.write('x.json', { ...world.json('a.pub.json'), ...change });
      expect(
        refusal(
          await run(`manifest --profile shared --schema schema.json ${all('pub').replace('a.pub', 'x')}`),
          1,
        ),
      ).toMatch(reason);
    }
  });

  it('cannot be dropped by who proposes, nor kept through a rotation', () => {
    const { published, secrets } = KEYS[0]!;
    const keys = { ...published, postQuantum: manifest.banks[0]!.postQuantum };
    expect(() => revealShare({ ...MANIFEST.body, profile: 'shared' }, keys, suite.bls, secrets)).toThrow(
      '"postQuantum"',
    );
    const request = rotationRequest(manifest, 'a', newKeys('a').secrets, null, suite);
    for (const postQuantum of [undefined, keys.postQuantum])
      expect(codeOf(() => new KeyRotation(manifest, { ...request, postQuantum }, suite))).toBe(
        'ROTATION_KEY_NOT_NEW',
      );
  });
});

describe('co-signatures', () => {
  const refused = (change: object, on = seal, genesis?: Manifest, under = manifest) =>
    codeOf(() => checkCosignatures(under, on, { ...world.json(fileOf('a')), ...change }, scheme, genesis));
  const zeros = new Uint8Array(32);

  it('are named by verify', async () => {
    expect((await must(VERIFY)).signatures.postQuantum).toEqual({
      scheme: NAME,
      holds: true,
      signers: BANKS,
      wanted: 2,
    });
  });

  it('cannot be stripped', async () => {
    world.write('seal.json', world.text('a/results/000000/seal.json'));
    const line = 'verify --manifest manifest.json seal.json';
    expect(refusal(await run(line), 1)).toMatch(/classical signatures hold, but/);
    expect((await run(`${line} --classical-only`)).stdout).toMatch(/NOT\s+checked/);
    expect(refusal(await run(`${line} --partitions`), 2)).toMatch(/--classical-only/);
    for (const [count, exit] of [
      [0, 1],
      [1, 1],
      [2, 0],
    ]) {
      world.write('few.json', {
        ...world.json(fileOf('a')),
        signatures: signaturesIn(fileOf('a')).slice(0, count),
      });
      expect((await run(`${line} --cosignatures few.json`)).code).toBe(exit);
    }
  });

  it('count no bank twice, and none in another name', () => {
    const [a] = signaturesIn(fileOf('a'));
    expect(refused({ signatures: [a, a] })).toBe('COSIGNATURES_MISMATCH');
    for (const change of [{ bank: 'b' }, { bank: 'z' }, { signature: 'f'.repeat(a!.signature.length) }])
      expect(refused({ signatures: [{ ...a, ...change }] })).toBe('COSIGNATURE_INVALID');
    for (const change of [{ scheme: 'none' }, { epoch: 1 }, { signatures: null }])
      expect(refused(change)).toBe('COSIGNATURES_MISMATCH');
  });

  it('stop a forger who has every classical key', async () => {
    const claim = { ...seal, root: zeros, value: seal.commit.value };
    const digest = statementDigest(manifest.consortiumId, resultStatement(0, claim));
    const signature = suite.bls.aggregate(
      seal.executors.map((bank) => suite.bls.sign(KEYS[bank]!.secrets.bls, digest)),
    );
    world.write('forged.json', sealDocument(manifest, { ...seal, root: zeros, signature }));
    const line = 'verify --manifest manifest.json forged.json';
    await must(`${line} --classical-only`);
    expect(refusal(await run(`${line} --cosignatures ${fileOf('a')}`), 1)).toMatch(
      /not a valid executor's signature/,
    );
    for (const change of [
      { header: { ...seal.header, parent: zeros } },
      { totals: { ...seal.totals, settled: 9 } },
    ])
      expect(refused({}, { ...seal, ...change })).toBe('COSIGNATURE_INVALID');
  });

  it('follow no reconfiguration to other keys, to none, or to another consortium', () => {
    const strangers = Object.create(MANIFEST, { consortiumId: { value: manifest.consortiumId } });
    const namesake = Object.create(manifest, { consortiumId: { value: zeros } });
    expect(refused({}, seal, strangers)).toBe('COSIGNATURES_TOO_FEW');
    expect(refused({}, seal, Object.create(manifest, { faults: { value: 4 } }))).toBe('COSIGNATURES_TOO_FEW');
    expect(refused({}, seal, manifest, MANIFEST)).toBe('CROSS_SIGNATURE_INVALID');
    expect(refused({}, seal, namesake)).toBe('COSIGNATURES_MISMATCH');
    expect(refused({ founding: '00'.repeat(32) }, seal, namesake)).toBe('COSIGNATURE_INVALID');
  });
});

describe('nodes', { timeout }, () => {
  it('verify one signature of a flooding Byzantine bank, and wait neither for it nor for their own', async () => {
    const holds = vi.fn((bank: number) => bank !== 1);
    const set = {
      signatures: new Map(),
      verify: holds,
      sign: () => new Promise<never>(() => {}),
      save: vi.fn(),
    };
    const onRefused = vi.fn();
    const history = async () => [encode(sealCodec(4), seal)];
    const node = {
      manifest,
      index: 0,
      firstEpoch: 0,
      history,
      linked: () => [1, 2, 3],
      send() {},
      wake() {},
      onFailure() {},
      onRefused,
    };
    const collector = new SealSignatureCollector({ channel: 'cosignatures', open: () => set }, node);
    const note = Uint8Array.of(...encode(u53, 0), 1, ...encode(bytes(9), Uint8Array.of(7)));
    for (let i = 0; i < 20; i++) {
      for (const from of [1, 2]) collector.receive(from, note);
      await collector.tick(1);
    }
    collector.receive(3, note.subarray(0, -1));
    expect([holds.mock.calls.length, [...set.signatures.keys()], set.save.mock.calls.length]).toEqual([
      2,
      [2],
      1,
    ]);
    expect(onRefused.mock.calls).toEqual([
      [1, 'COSIGNATURE_INVALID'],
      [3, 'COSIGNATURE_MALFORMED'],
    ]);
  });

  long('collect lost signatures again', async () => {
    await world.halt('d');
    rmSync(world.at(fileOf('d')));
    await world.start('d');
    await gathered('d', 0);
  });

  long('go on after a rotation, in which the genesis manifest vouches for the keys that stayed', async () => {
    await must('keygen --id new --kdf-cost 10');
    const own = (bank: string) =>
      `rotation --successors ${bank}/successors --keystore ${bank === 'a' ? 'new' : bank}.keystore.json`;
    const { fingerprint } = await must(`rotate start ${own('a')} --bank a --old a.keystore.json`);
    for (const bank of 'bcd') await must(`rotate approve ${own(bank)} --fingerprint ${fingerprint}`);
    for (const step of ['sign', 'install --epoch 1'])
      for (const bank of BANKS) await must(`rotate ${step} ${own(bank)}`);
    await world.said(BANKS, 'manifest changed');
    await until(() =>
      [...world.nodes.values()].every(({ service }) => service.monitor.notReadyReasons.length === 0),
    );
    world.request(BANKS);
    await gathered('a', 1);
    const { signatures } = await must(`${VERIFY.replace('000000', '000001')} --successors a/successors`);
    expect(signatures.postQuantum.signers).toEqual(['b', 'c', 'd']);
    await world.halt();
  });

  long(
    'have signers co-sign what those have sealed and nothing else, and stay for it with --once',
    async () => {
      const apart = new World();
      await apart.configure({ keys: { signer: 'state/socket' } });
      const served = await Promise.all(
        BANKS.map(async (bank, i) => {
          apart.write(`${bank}/manifest.json`, world.text('manifest.json'));
          const signer = await LocalSigner.open({
            manifest,
            bank,
            suite,
            secrets: KEYS[i]!.secrets,
            directory: apart.at(`${bank}/signer`),
            record: 'new',
            anchor: null,
          });
          return { signer, stop: await serveSigner(signer, apart.at(`${bank}/state/socket`), () => {}) };
        }),
      );
      try {
        await apart.start(BANKS, { once: true });
        await Promise.all([...apart.nodes.values()].map(({ ended }) => ended));
        await must(`verify --manifest manifest.json ${apart.at('a/results/000000/seal.json')}`);
        const request = encode(epochRequestCodec, {
          type: 'cosign',
          epoch: 7,
        });
        await expect(served[0]!.signer.call('epochs', request)).rejects.toThrow('no seal of it');
      } finally {
        for (const { signer, stop } of served) await stop().then(() => signer.close());
        apart.remove();
      }
    },
  );
});
