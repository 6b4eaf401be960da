import { describe, expect, it } from 'vitest';
import { createDkgOffer } from '../../../src/consortium/dkg/offer.js';
import { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { bucketCapacity } from '../../../src/consortium/manifest/oprf-terms.js';
import { privacyNotice } from '../../../src/consortium/manifest/profile.js';
import { emptyStartReason } from '../../../src/consortium/reconfiguration/inheritance.js';
import type { ManifestProposalOptions } from '../../../src/consortium/setup/manifest-proposal.js';
import {
  buildManifestBody,
  proposeManifest,
  revealShare,
  setupKeys,
} from '../../../src/consortium/setup/setup.js';
import { readSetupDocument } from '../../../src/consortium/setup/setup-documents.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { partition } from '../../../src/data/schema/partition.js';
import { oprfCost } from '../../../src/protocol/bank/oprf/messages.js';
import { createConsortium } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { dryRunSecrets } from '../../../src/virtual/secrets.js';
import { proposalDocument } from '../../formats/proposal-document.js';

const suite = defaultSuite(await loadBls());
const fields = { account: { type: 'integer' }, balance: { type: 'integer' } } as const;
const schema = defineSchema({ name: 'x', version: 1, absence: 'abstain', key: ['account'], fields });
const filled = (byte: number) => new Uint8Array(32).fill(byte);
const banks = [...'abcd'].map((id, i) => {
  const secrets = dryRunSecrets(filled(i));
  const keyOffer = createDkgOffer(
    id,
    { oneTime: filled(100 + i), share: null },
    null,
    secrets,
    suite.identity,
  );
  return { ...setupKeys(suite.bls, secrets, id, filled(0)), keyOffer };
});
const withoutOffers = banks.map(({ keyOffer: _, ...bank }) => bank);
const propose = (options: Partial<ManifestProposalOptions>) =>
  proposeManifest({ name: 'x', faults: 1, schema, banks, profile: 'private', ...options }, suite.bls);

describe('a proposal', () => {
  it('must name its profile, even if all keys were made for one', () =>
    expect(() => propose({ profile: undefined })).toThrow(
      /"profile":\n {2}shared .*\n {2}guarded .*\n {2}private /,
    ));

  it('opens no statistics by default under private', () =>
    expect(propose({ parameters: { delta: 5 } })).toMatchObject({
      profile: 'private',
      parameters: { delta: 5, statistics: 'none' },
      oprf: { version: 1, allowances: [1000, 1000, 1000, 1000] },
    }));

  it('opens no totals by default, even under shared', () =>
    expect(propose({ profile: 'shared', banks: withoutOffers }).parameters.statistics).toBe('none'));

  it.each([
    ['OPRF_KEY_PLAN_INVALID', { oprf: { version: 1, allowances: [0] } }],
    ['OPRF_KEY_PLAN_INVALID', { oprf: { version: 1, allowances: [1.5] } }],
    ['OPRF_KEY_PLAN_INVALID', { oprf: { version: 1, allowances: [1_000_000_001] } }],
    ['PROFILE_PROTECTS_NOTHING', { faults: 0 }],
    ['PROFILE_HASH_PARTITION', { schema: partition(schema, 2)[0]! }],
    ['PROFILE_INVALID', { profile: 'open' as never }],
    ['PROFILE_INVALID', { profile: 'shared' as const, oprf: { version: 1 } }],
    ['OPRF_KEY_OFFER_INVALID', { banks: withoutOffers }],
  ])('is refused with %s rather than made shared', (code, options) =>
    expect(() => propose(options)).toThrow(expect.objectContaining({ code })),
  );

  it('with hash partitions is refused under private when it is read again, and gets no manifest', () => {
    const hashed = partition(schema, 2)[0]!;
    const refusal = expect.objectContaining({ detail: { code: 'PROFILE_HASH_PARTITION', partitions: 2 } });
    const proposal = { ...propose({ schema: partition(schema, 2, ['5'])[0]! }), schema: hashed };
    expect(() => proposeManifest(proposal, suite.bls)).toThrow(refusal);
    const consortium = {
      name: 'x',
      ids: [...'abcd'],
      faults: 1,
      schema: hashed,
      suite,
      random: new Random(1),
    };
    expect(() => createConsortium({ ...consortium, oprf: {} })).toThrow(refusal);
    expect(propose({ profile: 'shared', schema: hashed, banks: withoutOffers }).schema).toBe(hashed);
  });

  it('cannot be labelled private in its document while its terms are shared', () => {
    const document = proposalDocument(propose({ profile: 'shared', banks: withoutOffers }));
    expect(() => readSetupDocument({ ...document, profile: 'private' })).toThrow(
      'the terms are those of shared',
    );
  });
});

it('no manifest is private with f = 0', () => {
  const options = { name: 'x', ids: ['a'], faults: 0, schema, suite, random: new Random(1) };
  expect(() => createConsortium({ ...options, oprf: {} })).toThrow(/private protects nothing/);
});

it.each([1, 2, 255, 256, 100_000, 1_000_000_000])(
  'a full bucket for %i records covers them all and fits into 32 bits',
  (records) => {
    const capacity = bucketCapacity(records);
    expect(capacity).toBeGreaterThanOrEqual(oprfCost(2 * records));
    expect(capacity).toBeLessThan(2 ** 32);
  },
);

describe('the privacy notice', () => {
  const shared = {
    protocol: 13,
    banks: [...'abcdefg'].map((id) => ({ id })),
    faults: 2,
    schema,
    parameters: { statistics: 'none' },
  } as const;
  const hidden = { ...shared, oprf: { allowances: [1000, 1000, 1000, 1000, 1000, 2000, 7000] } };

  it('has five lines, and never presents the rate limit as a bound', () => {
    for (const terms of [shared, hidden]) {
      expect(privacyNotice(terms)).toHaveLength(5);
      expect(privacyNotice(terms)[4]).toContain('it is no privacy bound');
    }
  });

  it('promises nothing under shared', () =>
    expect(privacyNotice(shared).join()).toMatch(
      /can obtain any record.*any member can run a dictionary attack/,
    ));

  it('states the thresholds and the guess bound of these terms under private', () =>
    expect(privacyNotice(hidden).join()).toMatch(
      /only if 5 banks claim.*that 3 honest banks hold.*2 Byzantine banks can test 510,000 guesses in 30 days.*short account number/,
    ));

  it('lists the allowances, and flags one above twice the median', () =>
    expect(privacyNotice(hidden)[1]).toContain('e 1,000, f 2,000, g 7,000 (MORE THAN TWICE THE MEDIAN).'));

  it('gives an example while the allowances are unknown', () =>
    expect(privacyNotice({ ...hidden, banks: shared.banks.slice(3), faults: 1, oprf: {} })[1]).toContain(
      [
        'With 100,000 rows, 1 Byzantine bank can test 600,000 guesses at once, 450,000 more every 30 days,',
        'and 3 more for each evaluation that the busiest honest bank uses, but at most 5,100,000 guesses in 30 days',
      ].join(' '),
    ));

  it('says who reads a record of two banks, and whether that takes its key', () => {
    const four = { ...hidden, banks: shared.banks.slice(3), faults: 1, oprf: {} };
    expect(privacyNotice(four)[0]).toMatch(/4 banks, a member that knows or guesses a key.*two honest banks/);
    expect(privacyNotice(four)[0]).not.toContain('without knowing');
    expect(privacyNotice({ ...four, protocol: 12 })[0]).toMatch(
      /without knowing the key.*two honest banks hold/,
    );
    expect(privacyNotice(hidden)[0]).toMatch(/without knowing the key\.$/);
  });

  it('says what statistics give away', () => {
    const terms = { ...hidden, parameters: { statistics: 'on' } } as const;
    expect(privacyNotice(terms)[3]).toMatch(
      /single changed balance exactly.*isolate a bank.*shift the sum at will/,
    );
    expect(privacyNotice({ ...terms, oprf: undefined })[3]).toMatch(/each bank's own.*leader can set them/);
  });
});

describe('the guarded profile', () => {
  const keys = withoutOffers.map((bank) => ({ ...bank, profile: 'guarded' as const }));
  const guarded = { profile: 'guarded', banks: keys } as const;
  const terms = { name: 'x', ids: [...'abcd'], faults: 1, schema, suite, random: new Random(1) };
  const { manifest, secrets } = createConsortium({ ...terms, profile: 'guarded' });

  it('opens no statistics by default, and is covered by the digest of a proposal', () => {
    const document = proposalDocument(propose(guarded));
    expect(readSetupDocument(document)).toMatchObject({
      proposal: { profile: 'guarded', parameters: { statistics: 'none' } },
    });
    expect(() => readSetupDocument({ ...document, profile: 'shared' })).toThrow('digest');
  });

  it.each([
    ['TERMS_INVALID', { protocol: 9 }],
    ['PROFILE_PROTECTS_NOTHING', { faults: 0 }],
    ['PROFILE_INVALID', { schema: undefined }],
    ['PROFILE_INVALID', { oprf: { version: 1 } }],
  ])('is refused with %s (%#)', (code, options) =>
    expect(() => propose({ ...guarded, ...options })).toThrow(expect.objectContaining({ code })),
  );

  it('has keys that neither reveal nor sign for a shared proposal', () => {
    const proposal = propose(guarded);
    const weaker = { ...proposal, profile: 'shared' as const };
    expect(() => revealShare(weaker, keys[0]!, suite.bls, dryRunSecrets(filled(0)))).toThrow(
      'a made its keys for the guarded profile',
    );
    const reveals = keys.map((own, i) => revealShare(proposal, own, suite.bls, dryRunSecrets(filled(i))));
    expect(buildManifestBody(proposal, reveals).profile).toBe('guarded');
    expect(() => buildManifestBody(weaker, reveals)).toThrow('for another proposal');
  });

  it('cannot be renamed private without OPRF terms', () => {
    expect(() => Manifest.ofDryRun({ ...manifest.body, profile: 'private' }, secrets, suite)).toThrow(
      'needs OPRF terms',
    );
    expect(() => createConsortium({ ...terms, profile: 'private' })).toThrow('needs OPRF terms');
  });

  it('starts from an empty table after shared, or if f grows', () => {
    const { body } = manifest;
    expect(emptyStartReason(body, body)).toBeNull();
    expect(emptyStartReason({ ...body, profile: 'shared' }, body)).toContain('the profile');
    expect(emptyStartReason(body, { ...body, faults: 2 })).toContain('f grows');
  });
});
