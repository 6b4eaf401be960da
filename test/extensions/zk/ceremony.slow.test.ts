import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { openKeystore } from '../../../src/cli/keystore.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { identity } from '../../../src/crypto/keys/identity.js';
import { isDevelopmentKey } from '../../../src/crypto/proofs/development-key.js';
import { VerificationKey } from '../../../src/crypto/proofs/groth16.js';
import { type Contributor, contribute } from '../../../src/extensions/zk/ceremony/ceremony.js';
import { fileName, readCeremonyState } from '../../../src/extensions/zk/ceremony/folder.js';
import { recordsOf } from '../../../src/extensions/zk/ceremony/records.js';
import {
  headAfter,
  type Step,
  type Transcript,
  validateTranscript,
} from '../../../src/extensions/zk/ceremony/transcript.js';
import { openProver } from '../../../src/extensions/zk/prover/prover.js';
import { practiceCircuit } from '../../../src/extensions/zk/tools/compile.js';
import {
  digestOf,
  proofOf,
  type SnarkjsProof,
  sectionsOf,
  zkeySections,
} from '../../../src/extensions/zk/tools/formats.js';
import { runJobsSync } from '../../../src/extensions/zk/tools/jobs.js';
import { concordat, refusal } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { blocksOf, textOf } from '../../package/documents.js';

const BANKS = ['bank-a', 'bank-b', 'bank-c', 'bank-d'];
const KEYS = BANKS.map((bank) => `${bank}.pub.json`);
const complete = new Folder();
const copies: Folder[] = [];
/** Of bank-a, bank-b, a beacon; bank-c, bank-b, a beacon. */
let transcript: Transcript;
let bankB: Contributor;
let lastSaid = '';

beforeAll(async () => {
  vi.stubEnv('CONCORDAT_PASSWORD', 'correct horse battery');
  for (const id of [...BANKS, 'stranger'])
    await concordat(complete.path, 'keygen', '--id', id, '--kdf-cost', '10');
  const guide = blocksOf(textOf('docs/guides/proofs.md')).flatMap(({ code }) => code.split('\n'));
  for (const line of guide.filter((each) => /^npx concordat ceremony \w+ setup/.test(each))) {
    const inOneFolder = line.replace('exchange/*.pub.json', KEYS.join(' ')).replace(/bank-.\//, '');
    const words = [...inOneFolder.matchAll(/'([^']*)'|\S+/g)].map(([bare, quoted]) => quoted ?? bare);
    const ran = await concordat(complete.path, ...words.slice(2));
    expect(ran.code, `${line}\n${ran.stderr}`).toBe(0);
    lastSaid = ran.stdout;
  }
  ({ transcript } = readCeremonyState(complete.at('setup')));
  const secret = (await openKeystore(complete.at('bank-b.keystore.json'), {}, await loadBls())).identity;
  bankB = { identity: identity.publicKey(secret), sign: (digest) => identity.sign(secret, digest) };
}, 300_000);
afterAll(() => {
  for (const folder of [complete, ...copies]) folder.remove();
  vi.unstubAllEnvs();
});

const first = (count: number): Step[] => transcript.steps.slice(0, count);
const beaconAt = (number: number) => (transcript.steps[number - 1] as { beacon: string }).beacon;
const pathOf = (number: number, step = transcript.steps[number - 1]!) =>
  `setup/${fileName(number <= 3 ? 1 : 2, { number, step })}`;
const fileAt = (number: number) => readFileSync(complete.at(pathOf(number)));
const ceremony = (folder: Folder, part: string, ...more: string[]) =>
  concordat(folder.path, 'ceremony', part, 'setup', ...more);
const objection = async (folder: Folder, code = 1) =>
  refusal(await ceremony(folder, 'verify', ...KEYS), code);

function copyWith(changes: Partial<Transcript>): Folder {
  const folder = complete.copy();
  folder.alter('setup/transcript.json', changes);
  copies.push(folder);
  return folder;
}

/** So many steps, and one that bank-b signs. */
function signedAfter(count: number, { file, record }: Pick<Step, 'file' | 'record'>): Step[] {
  const step = { bank: 'bank-b', file, record, signature: '' };
  const { head } = validateTranscript({ ...transcript, steps: first(count) });
  return [...first(count), { ...step, signature: toHex(bankB.sign(headAfter(head, step))) }];
}

/** The ceremony in which bank-b hands in these bytes as a step. */
function handingIn(number: number, bytes: Buffer, record = transcript.steps[number - 1]!.record): Folder {
  const steps = signedAfter(number - 1, { file: digestOf(bytes), record });
  const folder = copyWith({ steps });
  writeFileSync(folder.at(pathOf(number, steps.at(-1))), bytes);
  return folder;
}

describe('a ceremony', () => {
  it('that follows the guide gives keys that prove true statements, and only for their own circuit', async () => {
    const document = complete.json('setup/verification-key.json');
    const key = VerificationKey.decode(fromHex(document.key!));
    const file = complete.at('setup/proving.zkey');
    const { wasm } = await practiceCircuit();
    const [answer] = runJobsSync([
      { kind: 'prove', input: { in: 2n }, wasm, zkey: new Uint8Array(readFileSync(file)), alone: true },
    ]);
    expect(
      [32n, 33n].map((x) => key.verify({ signals: [x], proof: proofOf(answer as SnarkjsProof) })),
    ).toEqual([true, false]);
    expect(isDevelopmentKey(key.bytes)).toBe(false);
    for (const reported of [toHex(key.digest), document.ceremony, 'bank-c, bank-b; closed by'])
      expect(lastSaid).toContain(reported);
    await expect(openProver({ keys: { file } })).rejects.toMatchObject({ code: 'ZK_KEYS_UNFIT' });
  });

  it.each<[string, () => Partial<Transcript>, RegExp]>([
    [
      'f contributors in phase 1',
      () => ({ steps: [...first(1), transcript.steps[2]!] }),
      /step 2.*fewer than 2/,
    ],
    [
      'f contributors in phase 2',
      () => ({ steps: [...first(4), transcript.steps[5]!] }),
      /step 5.*fewer than 2/,
    ],
    ['a bank twice', () => ({ steps: signedAfter(2, transcript.steps[1]!) }), /twice/],
    ['a step left out', () => ({ steps: transcript.steps.slice(1) }), /bank-b has not signed/],
    [
      'a step in another’s name',
      () => ({ steps: [{ ...first(1)[0]!, bank: 'bank-d' }] }),
      /bank-d has not signed/,
    ],
    ['a stranger', () => ({ steps: [{ ...first(1)[0]!, bank: 'stranger' }] }), /not one of its banks/],
    [
      'another record than was signed',
      () => ({ steps: [{ ...first(1)[0]!, record: digestOf('') }] }),
      /not signed/,
    ],
    ['the steps of another ceremony', () => ({ nonce: digestOf('') }), /not signed/],
    ['another source of beacons', () => ({ beaconSource: 'mine' }), /not signed/],
    ['another circuit', () => ({ circuit: digestOf(''), steps: [] }), /another circuit/],
    ['fewer banks, to need fewer', () => ({ banks: transcript.banks.slice(1), steps: [] }), /other banks/],
    [
      'one key under two names',
      () => ({ banks: [...transcript.banks, { ...transcript.banks[0]!, id: 'z' }] }),
      /the same identity/,
    ],
    [
      'another beacon than was applied',
      () => ({ steps: [...first(5), { ...transcript.steps[5]!, beacon: digestOf('') }] }),
      /does not hold/,
    ],
    ['one beacon twice', () => ({ steps: [...first(5), transcript.steps[2]!] }), /known before/],
    ['a step after the end', () => ({ steps: signedAfter(6, transcript.steps[1]!) }), /after the end/],
  ])('does not verify with %s', async (_, changes, reason) => {
    expect(await objection(copyWith(changes()))).toMatch(reason);
  });

  it('names a bank that replaced all earlier contributions with its own, although its file is valid', async () => {
    const circuit = await practiceCircuit();
    const at = (i: number) => complete.at(`alone-${i}`);
    const answers = runJobsSync([
      { kind: 'first-powers', power: circuit.power, to: at(0) },
      ...[0, 1].map((i) => ({ kind: 'contribute', phase: 1, from: at(i), to: at(i + 1) }) as const),
      { kind: 'check-powers', powers: at(2) },
    ]);
    expect(answers[3]).toBe(true);
    const bytes = readFileSync(at(2));
    expect(await objection(handingIn(2, bytes, recordsOf(bytes, 1, circuit, [null, null])![1]))).toMatch(
      /signed by bank-b, does not hold/,
    );
  });

  it('names a bank whose points do not follow from the previous step, in either phase, and refuses to build on them', async () => {
    const [powers, key] = [fileAt(2), fileAt(5)];
    sectionsOf(powers, 'ptau', [1, 2, 3, 4, 5, 6, 7], '')[2]!.copyWithin(192, 128, 192);
    zkeySections(key, '')[8]!.copyWithin(0, 64, 128);
    const ran = await ceremony(handingIn(2, powers), 'contribute', '--keystore', 'bank-c.keystore.json');
    expect(refusal(ran, 1)).toMatch(/step 2.*signed by bank-b, does not follow/);
    expect(await objection(handingIn(5, key))).toMatch(/step 5.*signed by bank-b, does not follow/);
  });

  it('refuses files that are cut, lengthened, unchanged, replaced, missing or no transcript', async () => {
    for (const number of [2, 5])
      for (const bytes of [
        Buffer.alloc(0),
        fileAt(number).subarray(0, -1),
        Buffer.concat([fileAt(number), Buffer.alloc(1)]),
        fileAt(number - 1),
      ])
        expect(await objection(handingIn(number, bytes))).toMatch(/does not hold/);
    const folder = copyWith({});
    folder.write(pathOf(6), 'other');
    expect(JSON.parse((await ceremony(folder, 'verify', '--json', ...KEYS)).stdout)).toMatchObject({
      valid: false,
      code: 'CEREMONY_INVALID',
    });
    rmSync(folder.at(pathOf(6)));
    expect(await objection(folder, 2)).toMatch(/no such file/);
    for (const text of ['{', 'null', JSON.stringify({ ...transcript, steps: [null] })]) {
      folder.write('setup/transcript.json', text);
      expect(await objection(folder, 2)).toMatch(/transcript\.json: .* transcript/);
    }
  });

  it('refuses a command that is invalid in the current state, with a one-line error', async () => {
    const cases: [number, [string, ...string[]], RegExp][] = [
      [0, ['start', '--practice', '--beacon-source', 'x', ...KEYS], /exists already/],
      [1, ['finish', '--beacon', beaconAt(3)], /phase 1 needs contributions of 2 banks, and has 1/],
      [4, ['finish', '--beacon', beaconAt(6)], /phase 2 needs/],
      [2, ['finish', '--beacon', 'abcd'], /16 to 128 bytes/],
      [5, ['finish', '--beacon', beaconAt(3)], /a later one/],
      [1, ['contribute', '--keystore', 'stranger.keystore.json'], /none of/],
      [6, ['contribute', '--keystore', 'bank-d.keystore.json'], /is finished/],
    ];
    for (const [count, args, reason] of cases)
      expect(refusal(await ceremony(copyWith({ steps: first(count) }), ...args), 2)).toMatch(reason);
  });

  it('is unchanged by an aborted step, keeps a concurrent step, and records no step twice', {
    tags: 'long',
  }, async () => {
    const copy = copyWith({ steps: [] });
    const folder = copy.at('setup');
    const [stop, before] = [new AbortController(), readdirSync(folder)];
    const when = (act: () => void) => (doing: string) => doing === 'contributing' && act();
    await expect(
      contribute({ folder, signal: stop.signal, progress: when(() => stop.abort()) }, bankB),
    ).rejects.toMatchObject({ code: 'ZK_ABORTED' });
    expect([readdirSync(folder), readCeremonyState(folder).transcript.steps]).toEqual([before, []]);
    const overtake = when(() => copy.alter('setup/transcript.json', { steps: first(2) }));
    await expect(contribute({ folder, progress: overtake }, bankB)).rejects.toThrow('meanwhile');
    await contribute({ folder }, bankB);
    expect(readCeremonyState(folder).transcript.steps).toEqual(first(2));
  });

  it('finds keys that are not its result, and writes them again when it is finished again', {
    tags: 'long',
  }, async () => {
    const folder = copyWith({});
    writeFileSync(folder.at('setup/proving.zkey'), fileAt(4));
    expect(await objection(folder)).toMatch(/proving.zkey is not its result/);
    const { stdout } = await ceremony(folder, 'finish', '--beacon', beaconAt(6), '--json');
    expect(JSON.parse(stdout)).toMatchObject({
      open: null,
      key: complete.json('setup/verification-key.json').digest,
    });
    expect(readFileSync(folder.at('setup/proving.zkey'))).toEqual(fileAt(6));
  });
});
