import { statSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  KeyRotation,
  type RotationRequest,
  rotationRequest,
} from '../../../src/consortium/reconfiguration/key-rotation.js';
import { codeOf } from '../../code-of.js';
import { KEYS, MANIFEST, newKeys, suite } from '../../node/service/world.js';
import { refusal } from '../built.js';
import { APPROVE, SIGN, useRotatingNodes, VERIFY, verify } from './rotate-fixture.js';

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
  const { world, run, must, finishFirstRotation } = useRotatingNodes();

  /** Why bank c refuses a command while a file is altered. */
  async function refusedWith(file: string, change: object, line: string, code: number): Promise<string> {
    const text = world.text(file);
    world.alter(file, change);
    return refusal(await run('c', line).finally(() => world.write(file, text)), code);
  }

  it('approve nothing that the operator was not told', async () => {
    const file = 'rotation/request.json';
    const swapped = { endorsement: null, vrf: world.json(file).identity };
    expect(await refusedWith(file, swapped, `${APPROVE} --lost`, 2)).toMatch(/another fingerprint/);
    expect(await refusedWith(file, { endorsement: null }, APPROVE, 2)).toMatch(/give --lost/);
    expect(refusal(await run('c', SIGN), 2)).toMatch(/no approval yet from b, c, d/);
  });

  it('give a bank new keys without a stop, in one chain', async () => {
    await finishFirstRotation();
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
});
