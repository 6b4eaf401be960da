import { ristretto255 } from '@noble/curves/ed25519.js';
import { describe, expect, it } from 'vitest';
import { generateOprfKey, type OprfKeyOptions } from '../../../src/consortium/dkg/in-process.js';
import { createDkgOffer } from '../../../src/consortium/dkg/offer.js';
import { Manifest, manifestDigest } from '../../../src/consortium/manifest/manifest.js';
import { DEFAULT_PARAMETERS } from '../../../src/consortium/manifest/parameters.js';
import { keySharingOf, proposalDigest } from '../../../src/consortium/setup/manifest-proposal.js';
import {
  assembleManifest,
  buildManifestBody,
  proposeManifest,
  revealShare,
  setupKeys,
  signManifest,
} from '../../../src/consortium/setup/setup.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { lagrange } from '../../../src/crypto/oprf/interpolation.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { dkgAttacks } from '../../attacks/dkg.js';
import { LEDGER } from '../../protocol/fixtures/network.js';

const attacks = await dkgAttacks();
const suite = defaultSuite(await loadBls(), await loadRistretto());
const filled = (byte: number) => new Uint8Array(32).fill(byte);
const all = [...'defgabc'].map((id, i) => {
  const key = (purpose: number) => filled(5 * i + purpose);
  const secrets = new BankSecrets({
    bls: key(1),
    identity: key(2),
    vrf: key(3),
    x25519: key(4),
    vault: key(5),
  });
  return { id, secrets, oneTime: filled(100 + i), share: null };
});
const four = all.slice(0, 4);
const limits = { allowances: [10, 20, 30, 40] };
const banks = four.map((bank) => ({
  ...setupKeys(suite.bls, bank.secrets, bank.id, filled(0)),
  keyOffer: createDkgOffer(bank.id, bank, null, bank.secrets, suite.identity),
}));
const oprfTerms = { version: 1, ...limits };
const proposal = proposeManifest(
  {
    name: 'x',
    profile: 'private',
    faults: 1,
    schema: LEDGER,
    parameters: DEFAULT_PARAMETERS,
    banks,
    oprf: oprfTerms,
  },
  suite.bls,
);
const reveals = four.map((bank, i) => revealShare(proposal, banks[i]!, suite.bls, bank.secrets, bank));
const body = buildManifestBody(proposal, reveals);
const sharing = keySharingOf(proposal, reveals)!;
const shares = four.map(({ oneTime }, i) => sharing.receive(i, oneTime));
const sign = (i: number, share?: Uint8Array) =>
  signManifest(body, reveals[i]!, four[i]!.secrets, suite, share);
const manifest = assembleManifest(
  body,
  shares.map((share, i) => sign(i, share)),
  suite,
);

/** Whether the shares at these places give the key of the setup, by noble's arithmetic. */
function giveKey(from: readonly Uint8Array[], ...places: number[]): boolean {
  const { BASE, Fn } = ristretto255.Point;
  const key = lagrange(places).reduce((sum, weight, i) => sum + weight * Fn.fromBytes(from[places[i]!]!), 0n);
  return equalBytes(BASE.multiply(Fn.create(key)).toBytes(), sharing.commitments[0]!);
}
const next = (more: Partial<OprfKeyOptions>) =>
  generateOprfKey(
    { ...limits, banks: four, faults: 1, entropy: filled(0), before: { manifest, shares }, ...more },
    suite,
  );

describe('the OPRF key', () => {
  it.each(Object.keys(attacks))('withstands %s', (name) => expect(attacks[name]!()).toEqual([]));

  it('is given by 2f + 1 shares, not by 2f, nor by shares from both sides of a refresh', () => {
    const fresh = next({}).shares;
    expect([giveKey(shares, 0, 1, 2), giveKey(shares, 1, 2, 3), giveKey(fresh, 0, 1, 3)]).toEqual([
      true,
      true,
      true,
    ]);
    expect([giveKey(shares, 0, 1), giveKey(fresh.with(0, shares[0]!), 0, 1, 2)]).toEqual([false, false]);
  });

  it('stays when banks join and change places, f grows and a share is lost', () => {
    const grown = next({
      banks: all.toReversed(),
      faults: 2,
      before: { manifest, shares: [null, ...shares.slice(1)] },
    });
    expect([
      grown.terms.version,
      giveKey(grown.shares, 0, 2, 3, 5, 6),
      giveKey(grown.shares, 0, 2, 3, 5),
    ]).toEqual([1, true, false]);
  });

  it.each([
    ['when a bank leaves', { banks: all.slice(1, 5) }],
    ['on demand', { newKey: true }],
  ])('is replaced %s', (_, change) => {
    const made = next(change);
    expect([made.terms.version, giveKey(made.shares, 0, 1, 2)]).toEqual([2, false]);
  });

  it.each([{ version: 2 }, { allowances: [10, 20, 40, 30] }])(
    'has %j under the digests of proposal and manifest',
    (change) => {
      const other = { oprf: { ...body.oprf!, ...change } };
      expect(proposalDigest({ ...proposal, ...other })).not.toEqual(reveals[0]!.proposal);
      expect(manifestDigest({ ...body, ...other })).not.toEqual(manifest.consortiumId);
    },
  );

  it('survives the encoding of a manifest, whose profile is then private', () => {
    const decoded = Manifest.decode(manifest.encode(), suite);
    expect(decoded.oprf).toEqual(body.oprf);
    expect(decoded.profile).toBe('private');
  });
});
