import { describe, expect, it } from 'vitest';
import {
  KeyRotation,
  type RotationRequest,
  rotationRequest,
} from '../../../src/consortium/reconfiguration/key-rotation.js';
import { codeOf } from '../../code-of.js';
import { KEYS, MANIFEST, newKeys, suite } from '../../node/service/world.js';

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
