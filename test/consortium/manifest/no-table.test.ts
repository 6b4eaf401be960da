import { describe, expect, it } from 'vitest';
import { manifestDocument, readManifest } from '../../../src/consortium/manifest/documents.js';
import { privacyNotice } from '../../../src/consortium/manifest/profile.js';
import {
  assembleManifest,
  buildManifestBody,
  proposeManifest,
  revealShare,
  setupKeys,
  signManifest,
} from '../../../src/consortium/setup/setup.js';
import { readSetupDocument } from '../../../src/consortium/setup/setup-documents.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { deriveSecrets, generateMnemonic } from '../../../src/crypto/keys/keys.js';
import { NO_TABLE, optionalSchemaCodec } from '../../../src/data/schema/schema.js';
import { proposedTerms } from '../../../src/node/setup/terms.js';
import { Random } from '../../../src/virtual/random.js';
import { proposalDocument } from '../../formats/proposal-document.js';

const suite = defaultSuite(await loadBls());
const random = new Random('no table');
const members = ['a', 'b', 'c', 'd'].map((id) => {
  const secrets = deriveSecrets(generateMnemonic(random.bytes(32)));
  return { secrets, keys: setupKeys(suite.bls, secrets, id, random.bytes(32)) };
});
const terms = { name: 'payments', faults: 1, banks: members.map(({ keys }) => keys) };

describe('a consortium without a table', () => {
  it('is set up without a schema, and its documents are read back', () => {
    const proposal = proposeManifest(terms, suite.bls);
    expect(readSetupDocument(proposalDocument(proposal))).toMatchObject({ proposal: { schema: NO_TABLE } });
    expect(privacyNotice(proposal)).toEqual([expect.stringContaining('reads every operation')]);
    const reveals = members.map(({ keys, secrets }) => revealShare(proposal, keys, suite.bls, secrets));
    const body = buildManifestBody(proposal, reveals);
    const signatures = members.map(({ secrets }, i) => signManifest(body, reveals[i]!, secrets, suite));
    const manifest = readManifest(manifestDocument(assembleManifest(body, signatures, suite)), suite);
    expect([manifest.hasTable, manifest.profile]).toEqual([false, 'shared']);
  });

  it('cannot have the private profile, which would protect nothing', () => {
    expect(() => proposeManifest({ ...terms, profile: 'private' }, suite.bls)).toThrow(/needs its schema/);
  });

  it('has exactly one encoding', () => {
    const other = encode(optionalSchemaCodec, { ...NO_TABLE, name: 'other' });
    expect(() => decode(optionalSchemaCodec, other)).toThrow(/schema/);
  });

  it.each([{}, { name: 'x', oprfAllowances: { a: 10 } }, { name: 'x', profile: 'private' as const }])(
    'is not made by mistake from the settings %o, whose schema was forgotten',
    (settings) => {
      const context = { schema: NO_TABLE, banks: terms.banks, spell: (name: string) => name };
      expect(() => proposedTerms(settings, context)).toThrow(/schema is required/);
    },
  );
});
