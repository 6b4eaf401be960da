import { cpSync, existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  KeyRotation,
  type RotationRequest,
  rotationRequest,
} from '../../../src/consortium/reconfiguration/key-rotation.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { codeOf } from '../../code-of.js';
import { BANKS, KEYS, MANIFEST, newKeys, PASSWORD, suite, World } from '../../node/service/world.js';
import { IS_LONG } from '../../sweep.js';
import { concordat, ROOT, refusal } from '../built.js';

describe('a rotation', () => {
  const { secrets } = newKeys('a');
  const request = rotationRequest(MANIFEST, 'a', secrets, KEYS[0]!.secrets, suite);
  const altered = (change: Partial<RotationRequest>) =>
    new KeyRotation(MANIFEST, { ...request, ...change }, suite);
  const rotation = altered({});
  const approvals = KEYS.map((keys, i) => rotation.approve(i === 0 ? secrets : keys.secrets));
  const [a, b] = MANIFEST.banks;

  it('changes one bank’s keys and every share of the seed, and nothing else', () => {
    const body = rotation.successor(approvals);
    expect({ ...body, banks: [] }).toEqual({ ...MANIFEST.body, banks: [] });
    const kept = body.banks.map((bank, i) =>
      Object.entries(MANIFEST.banks[i]!)
        .flatMap(([name, old]) => (`${old}` === `${bank[name as 'id']}` ? [name] : []))
        .join(),
    );
    expect(kept).toEqual(['id', ...Array(3).fill('id,bls,possession,identity,vrf,x25519')]);
  });

  it.each<[string, Partial<RotationRequest>, string]>([
    ['for another manifest', { predecessor: new Uint8Array(32) }, 'ROTATION_OTHER_MANIFEST'],
    ['for a stranger', { id: 'z' }, 'ROTATION_BANK_UNKNOWN'],
    ['in another bank’s name', { id: 'b' }, 'ROTATION_ENDORSEMENT_INVALID'],
    ['with an old key', { endorsement: null, vrf: a!.vrf }, 'ROTATION_KEY_NOT_NEW'],
    ['with another’s key', { endorsement: null, vrf: b!.vrf }, 'SETUP_DUPLICATE'],
    ['without possession', { possession: a!.possession }, 'SETUP_KEY_INVALID'],
  ])('is refused %s', (_, change, code) => expect(codeOf(() => altered(change))).toBe(code));

  it.each(['bls', 'identity', 'vrf', 'x25519'] as const)('has the key %s under its fingerprint', (key) =>
    expect(codeOf(() => altered({ [key]: b![key] }))).toBe('ROTATION_ENDORSEMENT_INVALID'),
  );

  it('refuses a key chosen after the approvals, and a missing or duplicated approval', () => {
    const late = altered({ endorsement: null, identity: request.vrf });
    expect(() => late.successor(approvals.with(0, late.approve(secrets)))).toThrow('b has not approved');
    for (const given of [approvals.slice(0, 3), approvals.with(3, approvals[2]!)])
      expect(() => rotation.successor(given)).toThrow('d has not approved');
  });
});

describe('the commands of the guide, beside nodes that run', { timeout: 240_000 }, () => {
  const guide = readFileSync(join(ROOT, 'docs/guides/rotate-keys.md'), 'utf8').replaceAll('bank-a.', '');
  const [KEYGEN = '', START = '', APPROVE = '', SIGN = '', INSTALL = '', VERIFY = ''] =
    guide.match(/(?<=^concordat ).*/gm)!;
  const verify = (epoch: number) => VERIFY.replace('000001', `00000${epoch}`);
  const world = new World();
  let fingerprint = '';

  function run(bank: string, line: string) {
    const keystore = existsSync(world.at(`${bank}/new.keystore.json`))
      ? 'new.keystore.json'
      : 'keystore.json';
    return concordat(
      world.at(bank),
      ...line
        .replace('bank-a', bank)
        .replace('$KEYSTORE', keystore)
        .replace('$FINGERPRINT', fingerprint)
        .split(' '),
    );
  }

  async function must(bank: string, line: string) {
    const { code, stdout, stderr } = await run(bank, `${line} --json`);
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  }

  /** Why bank c refuses a command while a file is altered. */
  async function refusedWith(file: string, change: object, line: string, code: number): Promise<string> {
    const text = world.text(file);
    world.alter(file, change);
    return refusal(await run('c', line).finally(() => world.write(file, text)), code);
  }

  async function sealUnderSuccessor(banks: string, epoch: number): Promise<void> {
    const { consortiumId } = world.json(`c/successors/after-${epoch - 1}.manifest.json`);
    const monitors = [...banks].map((bank) => world.nodes.get(bank)!.service.monitor);
    await vi.waitUntil(
      () =>
        monitors.every(
          ({ status, notReadyReasons: unready }) =>
            toHex(status().manifest.consortiumId) === consortiumId && unready.length === 0,
        ),
      90_000,
    );
    world.request(banks);
    await world.sealed(banks, epoch);
  }

  beforeAll(async () => {
    vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
    await world.configure();
    await world.start(BANKS, { log: 'new' });
    world.request(BANKS);
    await world.sealed(BANKS, 0);
    await must('a', `${KEYGEN} --kdf-cost 10`);
    ({ fingerprint } = await must('a', START));
  });
  afterAll(async () => {
    await world.halt();
    world.remove();
    vi.unstubAllEnvs();
  });

  it('approve nothing that the operator was not told', async () => {
    const file = 'rotation/request.json';
    const swapped = { endorsement: null, vrf: world.json(file).identity };
    expect(await refusedWith(file, swapped, `${APPROVE} --lost`, 2)).toMatch(/another fingerprint/);
    expect(await refusedWith(file, { endorsement: null }, APPROVE, 2)).toMatch(/give --lost/);
    expect(refusal(await run('c', SIGN), 2)).toMatch(/no approval yet from b, c, d/);
  });

  it('give a bank new keys without a stop, in one chain', async () => {
    for (const bank of 'bcd') await must(bank, APPROVE);
    for (const line of [SIGN, INSTALL]) for (const bank of BANKS) await must(bank, line);
    await sealUnderSuccessor('abcd', 1);
    const { next, consortiumId } = await must('c', verify(0));
    expect(await must('a', VERIFY)).toMatchObject({
      parent: next,
      genesis: consortiumId,
      reconfigurations: [1],
    });
    expect(world.text('c/successors/after-0.manifest.json')).toContain(world.json('a/new.pub.json').identity);
    const successor = world.json('c/successors/after-0.manifest.json').consortiumId!.slice(0, 16);
    expect(statSync(world.at(`a/successors/${successor}.keystore.json`)).mode & 0o777).toBe(0o600);
    expect(await world.metricsOf('c')).toMatch(/received_bytes_total\{peer="a"\} [1-9]/);
  });

  it('refuse a forged reconfiguration, and verify a seal against the manifest of its epoch', async () => {
    const file = 'c/successors/1.succession.json';
    const succession = `${world.json(file).succession!.slice(0, -16)}${'0'.repeat(16)}`;
    expect(await refusedWith(file, { succession }, VERIFY, 1)).toMatch(
      /signature of bank \d does not verify/,
    );
    expect(await refusedWith('c/results/000000/seal.json', { epoch: 1 }, verify(0), 1)).toMatch(
      /another manifest/,
    );
  });

  it.runIf(IS_LONG)('take back a bank that lost its keys', async () => {
    await world.halt('b');
    for (const path of ['rotation', 'b/keystore.json']) rmSync(world.at(path), { recursive: true });
    await must('b', `${KEYGEN} --kdf-cost 10`);
    ({ fingerprint } = await must('b', START.replace(/--old \S+/, '--lost')));
    for (const bank of 'acd') await must(bank, `${APPROVE} --lost`);
    for (const line of [SIGN, INSTALL]) for (const bank of BANKS) await must(bank, line);
    const at = (bank: string) => world.at(`${bank}/successors/2.succession.json`);
    await vi.waitUntil(() => existsSync(at('a')) && existsSync(at('c')), 90_000);
    cpSync(at('c'), at('b'));
    // Without d, a quorum takes the new keys of both.
    await world.halt('d');
    await world.start('b');
    await sealUnderSuccessor('abc', 2);
    expect(await must('b', verify(2))).toMatchObject({ reconfigurations: [1, 2], signers: ['a', 'b', 'c'] });
  });
});
