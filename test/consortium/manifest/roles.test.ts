import { beforeAll, describe, expect, it } from 'vitest';
import { manifestDocument, readManifest } from '../../../src/consortium/manifest/documents.js';
import { Manifest, type ManifestBody, manifestDigest } from '../../../src/consortium/manifest/manifest.js';
import type { Role } from '../../../src/consortium/manifest/roles.js';
import { readRoles } from '../../../src/consortium/setup/role-documents.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { codeOf } from '../../code-of.js';
import { consortium, type Fixture } from '../../protocol/fixtures/network.js';

let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1);
});
const assemble = (changes: Partial<ManifestBody>): Manifest => {
  const body = { ...fixture.manifest.body, ...changes };
  const digest = manifestDigest(body);
  const signatures = fixture.secrets.map((secret) => fixture.suite.identity.sign(secret.identity, digest));
  return Manifest.assemble(body, signatures, fixture.suite);
};
const ROLE: Role = {
  name: 'payer',
  banks: [0, 2],
  kinds: ['payment'],
  clearance: 'restricted',
  compliance: [],
};

describe('roles in a manifest', () => {
  it('are signed by all banks, and round-trip through the manifest’s encoding and document', () => {
    const made = assemble({ roles: [ROLE] });
    expect(Manifest.decode(made.encode(), fixture.suite).body.roles).toEqual([ROLE]);
    const document = manifestDocument(made);
    expect(document.roles).toEqual({ payer: ['bank-0', 'bank-2'] });
    expect(readManifest(document, fixture.suite).body.roles).toEqual([ROLE]);
    expect(codeOf(() => readManifest({ ...document, roles: { payer: ['bank-1'] } }, fixture.suite))).toBe(
      'DOCUMENT_SUMMARY_MISMATCH',
    );
    expect(toHex(made.consortiumId)).not.toBe(toHex(assemble({}).consortiumId));
  });

  it('change nothing where there are none', () => {
    expect(toHex(assemble({ roles: undefined }).encode())).toBe(toHex(fixture.manifest.encode()));
    expect(manifestDocument(fixture.manifest)).not.toHaveProperty('roles');
  });

  it('are refused if they are not canonical or name an unknown bank', () => {
    const other = { ...ROLE, name: 'auditor' };
    for (const roles of [[ROLE, other], [ROLE, ROLE], [{ ...ROLE, banks: [2, 0] }], [{ ...ROLE, name: '' }]])
      expect(codeOf(() => assemble({ roles }))).toBe('ENCODING_OUT_OF_RANGE');
    for (const roles of [[], [{ ...ROLE, banks: [4] }]])
      expect(codeOf(() => assemble({ roles }))).toBe('MANIFEST_MALFORMED');
  });
});

describe('a file of roles', () => {
  const banks = ['west', 'east'].map((id) => ({ id }));

  it('names banks, in any order', () => {
    const json = [
      { name: 'payer', banks: ['east', 'west'], kinds: ['b', 'a'] },
      { name: 'auditor', banks: ['east'], clearance: 'restricted' },
    ];
    expect(readRoles(json, banks)).toEqual([
      { name: 'auditor', banks: [1], kinds: null, clearance: 'restricted', compliance: [] },
      { name: 'payer', banks: [0, 1], kinds: ['a', 'b'], clearance: 'internal', compliance: [] },
    ]);
  });

  it('is refused with ROLES_MALFORMED if it is invalid', () => {
    const role = { name: 'payer', banks: ['east'] };
    for (const json of [
      null,
      {},
      [],
      [{ ...role, banks: ['north'] }],
      [{ ...role, banks: ['east', 'east'] }],
      [role, role],
      [{ ...role, clearance: 'secret' }],
      [{ ...role, more: 1 }],
      [{ ...role, name: 'x'.repeat(65) }],
    ])
      expect(
        codeOf(() => readRoles(json, banks)),
        JSON.stringify(json),
      ).toBe('ROLES_MALFORMED');
  });
});
