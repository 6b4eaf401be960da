// An unsigned member may cause a refusal, but never an acceptance. docs/reference/signed-bytes.md lists these members.
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { genesisChain } from '../../src/consortium/manifest/chain.js';
import { reconfigurationDigest } from '../../src/consortium/reconfiguration/reconfiguration.js';
import { certificateCodec } from '../../src/crypto/bls/certificate.js';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { encode } from '../../src/crypto/encoding/encoding.js';
import { DOCUMENT_VERSIONS } from '../../src/crypto/encoding/versions.js';
import { partition } from '../../src/data/schema/partition.js';
import { checkpointDigest } from '../../src/extensions/replication/core/linear/checkpoints.js';
import { votersOf } from '../../src/extensions/replication/core/linear/context.js';
import { emptyAudit } from '../../src/extensions/replication/core/operations/audit.js';
import { exportAudit } from '../../src/extensions/replication/core/operations/audit-export.js';
import { replicaSetup } from '../../src/extensions/replication/core/setup.js';
import { anchorCodec, headerRoot } from '../../src/extensions/replication/core/state/layout.js';
import { MemoryStore } from '../../src/extensions/replication/core/state/store.js';
import { genesisConfiguration } from '../../src/node/jobs/registry.js';
import { latestConfiguration } from '../../src/node/service/reconfiguration.js';
import { manifestDocument, sealDocument } from '../../src/protocol/index.js';
import { reconfigurationDocument } from '../../src/protocol/model/seal/reconfiguration-document.js';
import { sealOverSeals } from '../../src/protocol/model/seal/verify-documents.js';
import { verifyPartitions, verifyReceipt, verifySeal } from '../../src/verify.js';
import type { Consortium } from '../../src/virtual/consortium.js';
import { sealOf } from '../conformance/generator/seal-builder.js';
import { ACCOUNTS, aggregate, bytesOf, consortiumOf, signLink, solo, suite } from '../conformance/signing.js';
import { readVectors } from '../conformance/vectors.js';
import { RELEASES } from '../formats/releases.js';
import { concordat, ROOT, refusal } from './built.js';
import { Folder } from './folder.js';

const PLACEHOLDER = { format: 'concordat-handover', version: 2, isPlaceholder: true };
/** The epoch of the conformance vectors' receipts, and of the other documents here. */
const EPOCH = 3;
const LINK = `links/${EPOCH}.succession.json`;

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
  mkdirSync(folder.at('links'));
});
afterEach(() => folder.remove());

const run = (line: string) => concordat(folder.path, ...line.split(' '));
const verify = (line: string) => run(`verify --manifest manifest.json --successors links ${line}`);

function sealIn(consortium: Consortium, epoch: number) {
  const { manifest } = consortium;
  const header = { run: Date.UTC(2030, 0, 1) };
  return sealDocument(manifest, sealOf(consortium, { header }, { ...genesisChain(manifest), epoch }));
}

/** Writes a manifest, and returns a recovery from it that skips all epochs before the given one. */
function recoveryOf(old: Consortium, epoch: number, banks = 'a') {
  const { consortiumId: predecessor, schema } = old.manifest;
  const successor = consortiumOf('recovered', banks, { emptyStart: true, schema }).manifest;
  folder.write('manifest.json', manifestDocument(old.manifest));
  return signLink(
    old,
    { predecessor, epoch, successor, signatures: [], recovery: { lastSeal: null, voided: [] } },
    [0],
  );
}

/** Writes a manifest and the link of such a recovery. Returns the link's document. */
function recover(old: Consortium, epoch: number): object {
  const document = reconfigurationDocument(recoveryOf(old, epoch), null);
  folder.write(`links/${epoch}.succession.json`, document);
  return document;
}

/** Adds members to a file, and removes or changes each that it has, one at a time. Expects a refusal each time. */
async function expectRefusedHoweverAltered(file: string, line: string): Promise<void> {
  const original = folder.json(file);
  const changes: object[] = [{ isPlaceholder: true }, { skipped: true }];
  for (const [name, value] of Object.entries<unknown>(original)) {
    const others = typeof value === 'number' ? [value - 1, value + 1] : ['00'.repeat(32)];
    for (const other of [undefined, ...others]) changes.push({ [name]: other });
  }
  for (const change of changes) {
    folder.write(file, { ...original, ...change });
    expect([1, 2], `${file}: ${Object.entries(change)}`).toContain((await verify(line)).code);
  }
  folder.write(file, original);
}

const parts = partition(ACCOUNTS, 2).map((schema) => consortiumOf('parts', 'a', { schema }));
const seals = await sealOverSeals(
  parts.map((part) => ({ manifest: manifestDocument(part.manifest), seal: sealIn(part, EPOCH) })),
);
const { receipt } = readVectors().find(({ name }) => name === 'receipt/row')!.input;

describe.each([
  { kind: 'seal', line: 'shown.json', old: solo, shown: sealIn(solo, EPOCH), check: verifySeal },
  { kind: 'receipt', line: 'shown.json --receipt', old: solo, shown: receipt, check: verifyReceipt },
  {
    kind: 'combined seal',
    line: 'shown.json --partitions',
    old: parts[0]!,
    shown: seals,
    check: verifyPartitions,
  },
])('a $kind by retired keys', ({ line, old, shown, check }) => {
  const inLibrary = (...successors: object[]) => check(manifestDocument(old.manifest), shown, { successors });
  beforeEach(() => void folder.write('shown.json', shown as object));

  it('is refused for an epoch of the successor, whichever member is added, removed or changed', async () => {
    const link = recover(old, EPOCH);
    expect(refusal(await verify(line), 1)).toMatch(/(another|wrong) manifest/);
    await expect(inLibrary(link)).rejects.toThrow(/(another|wrong) manifest/);
    for (const file of ['shown.json', 'manifest.json', LINK]) await expectRefusedHoweverAltered(file, line);
  });

  it('is marked as not confirmed if the recovery skipped its epoch', async () => {
    recover(old, EPOCH + 1);
    expect(await verify(line)).toMatchObject({
      code: 3,
      stdout: expect.stringContaining('! skipped, not confirmed'),
      stderr: expect.stringMatching(/may be honest.*a later epoch/s),
    });
    expect((await verify(`${line} --json`)).code).toBe(3);
    expect(JSON.parse((await verify(`${line} --json`)).stdout)).toMatchObject({ valid: true, skipped: true });
  });

  it('of a skipped epoch is refused by the library, unless allowSkipped is true', async () => {
    const link = recover(old, EPOCH + 1);
    const allowing = (allowSkipped: boolean) =>
      check(manifestDocument(old.manifest), shown, { successors: [link], allowSkipped });
    const detail = { code: 'EPOCH_SKIPPED', epoch: EPOCH };
    await expect(inLibrary(link)).rejects.toMatchObject({ detail });
    await expect(allowing(false)).rejects.toMatchObject({ detail });
    await expect(allowing('false' as never)).rejects.toMatchObject({ code: 'ARGUMENT_WRONG_TYPE' });
    expect(await allowing(true)).toHaveProperty('skipped', true);
    expect(await inLibrary()).not.toHaveProperty('skipped');
  });
});

it('each seal in a combined seal of a skipped epoch is marked too', async () => {
  const successors = [recover(parts[0]!, EPOCH + 1)];
  const whole = await verifyPartitions(folder.json('manifest.json'), seals, {
    successors,
    allowSkipped: true,
  });
  expect(whole.seals.map(({ skipped }) => skipped)).toEqual([true, true]);
});

it('a combined seal that retired keys could have made is refused by the library, unless allowRetired is true', async () => {
  const successors = [recover(parts[0]!, EPOCH + 1)];
  const [old] = parts;
  const { manifest } = old!;
  const successor = consortiumOf('replaced', 'b', { emptyStart: true, schema: manifest.schema }).manifest;
  const terms = { predecessor: manifest.consortiumId, epoch: EPOCH + 1, successor, signatures: [] };
  const link = reconfigurationDocument(signLink(old!, terms, [0]), sealIn(old!, EPOCH));
  const check = (options: object) => verifyPartitions(manifestDocument(manifest), seals, options);
  folder.write(`links/${EPOCH + 1}.succession.json`, link);
  folder.write('shown.json', seals);

  expect((await verify('shown.json --partitions')).code).toBe(3);
  await expect(check({ successors: [link] })).rejects.toMatchObject({
    detail: { code: 'KEYS_RETIRED', epoch: EPOCH },
  });
  expect(await check({ successors: [link], allowRetired: true })).toMatchObject({
    retired: true,
    seals: [{ retired: true }, { retired: true }],
  });
  await expect(check({ successors: [link], confirmedBy: [] })).rejects.toThrow(/without `confirmedBy`/);
  await expect(check({ successors, allowRetired: true })).rejects.toMatchObject({ code: 'EPOCH_SKIPPED' });
});

it('an audit log by retired keys is marked or refused, whichever manifest it names', async () => {
  const { manifest, secrets } = solo;
  const { consortiumId } = manifest;
  const audit = emptyAudit(consortiumId);
  const header = { index: 1, operations: 0, state: bytesOf('state'), audit, successor: null };
  const digest = checkpointDigest(votersOf(manifest), { index: 1, root: headerRoot(header) });
  const proof = encode(certificateCodec(1), { signers: [0], signature: aggregate(solo, [0], digest) });
  const store = new MemoryStore();
  store.transact(new Map([['meta/anchor', encode(anchorCodec, { header, proof })]]));
  const { authenticator } = replicaSetup('linear', { manifest, suite, index: 0, secrets: secrets[0]! });
  const exported = exportAudit({ store, engine: 'linear', bank: 0, authenticator });
  const verifyNaming = (id: Uint8Array | undefined, flags = '--audit') => {
    folder.write('audit.json', { ...exported, manifest: id && toHex(id) });
    return verify(`audit.json ${flags}`);
  };

  const link = recoveryOf(solo, EPOCH);
  expect((await verifyNaming(consortiumId)).stdout).toContain('✔ the audit log is valid');
  folder.write(LINK, reconfigurationDocument(link, null));
  expect(refusal(await verifyNaming(link.successor.consortiumId), 1)).toContain('did not sign');
  for (const id of [consortiumId, bytesOf('unknown'), undefined]) {
    expect(await verifyNaming(id)).toMatchObject({
      code: 3,
      stdout: expect.stringMatching(/! the audit log .* retired at epoch 3/),
      stderr: expect.stringContaining('a new export'),
    });
    expect(JSON.parse((await verifyNaming(id, '--audit --json')).stdout).retiredAt).toBe(EPOCH);
  }
});

describe('a history with the seal of a skipped epoch', () => {
  beforeEach(() => {
    recover(solo, EPOCH);
    mkdirSync(folder.at('results/000000'), { recursive: true });
    folder.write('results/000000/seal.json', sealIn(solo, 0));
  });

  it('names that epoch, and succeeds', async () => {
    const { code, stdout } = await verify('--history results');
    expect(code).toBe(0);
    expect(stdout).toMatch(/1 seal skipped, not confirmed.*Skipped +epoch 0/s);
  });

  it('is refused if a placeholder stands for the link', async () => {
    folder.write(LINK, PLACEHOLDER);
    expect(refusal(await verify('--history results'), 1)).toContain('unsigned placeholder');
  });

  it.each(['0', '03', '4', 'copy'])('is refused if the link is named %s.succession.json', async (name) => {
    renameSync(folder.at(LINK), folder.at(`links/${name}.succession.json`));
    expect(refusal(await verify('--history results'), 1)).toContain(`${name}.succession.json`);
  });
});

describe('the documents of a release', () => {
  const release = RELEASES[0]!.folder;

  it('include a decision that is refused once its manifest is retired, however it is altered', async () => {
    cpSync(join(release, 'private'), folder.path, { recursive: true });
    const line = 'decision.json --decision';
    expect((await verify(line)).code).toBe(0);
    cpSync(folder.at('successors'), folder.at('links'), { recursive: true });
    expect(refusal(await verify(line), 1)).toContain('retired at epoch 1');
    await expectRefusedHoweverAltered('decision.json', line);
  });

  it.each(['--audit', '--complaint'])('are refused by %s with an unknown member', async (flag) => {
    cpSync(release, folder.path, { recursive: true });
    const line = Object.keys(folder.json('verified.json')).find((each) => each.includes(flag))!;
    const file = line.split(' ')[2]!;
    folder.alter(file, { accused: 'north' });
    refusal(await run(`verify ${line}`), 1);
  });
});

describe('a node', () => {
  it('passes over a bare placeholder, but not over a link that claims to be one', () => {
    const read = () => latestConfiguration(genesisConfiguration(solo.manifest), folder.at('links'), suite);
    folder.write(LINK, { ...recover(solo, EPOCH), isPlaceholder: true });
    expect(read).toThrow('unknown member "isPlaceholder"');
    folder.write(LINK, PLACEHOLDER);
    expect(read().chain.epoch).toBe(0);
  });

  it.each([
    [{ a: 'localhost:1' }, 'which the recovery does not add'],
    [{ stranger: 'localhost:1' }, 'which the recovery does not add'],
    [{ b: 'no port' }, 'addresses'],
    // This address is accepted, so the command gets as far as the missing state folder.
    [{ b: 'localhost:1' }, 'has no log'],
  ])(
    'answers a prepared recovery that adds b and has the addresses %j with "%s"',
    async (addresses, reason) => {
      const link = recoveryOf(solo, EPOCH, 'ab');
      const code = toHex(reconfigurationDigest(link));
      folder.write('node.json', { bank: 'a', keys: { keystore: 'keys.json' }, successors: 'links' });
      folder.write(`links/recovery-${code}.json`, { ...reconfigurationDocument(link, null), addresses });
      expect(refusal(await run(`node recover --confirm ${code}`), 2)).toContain(reason);
      expect(readdirSync(folder.at('links'))).toHaveLength(1);
    },
  );
});

it('the specification lists the unsigned members of every format', () => {
  const page = readFileSync(join(ROOT, 'docs/reference/signed-bytes.md'), 'utf8');
  const section = page.slice(page.indexOf('## 12. Unsigned members'));
  expect(Object.keys(DOCUMENT_VERSIONS).filter((format) => !section.includes(`\`${format}\``))).toEqual([]);
});
