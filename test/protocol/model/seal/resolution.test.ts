import { describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { sealDocument } from '../../../../src/protocol/model/seal/documents.js';
import {
  type ResolutionCertificate,
  resolutionStatement,
} from '../../../../src/protocol/model/seal/resolution.js';
import { executorsOf } from '../../../../src/protocol/model/seal/seal.js';
import { verifySeal } from '../../../../src/protocol/model/seal/verify-seal.js';
import { flipBit } from '../../../../src/sim/adversaries/toolkit/attack-steps.js';
import { consortium, Net, sampleDataset } from '../../fixtures/network.js';

const reconcileFunction = { name: 'prices', version: 3, timeLimitMs: 1 };
const fixture = await consortium(6, 1, { parameters: { reconcileFunction } });
const { manifest, suite } = fixture;

// This network never answers a call of the function, so the seal has no certificate until a test adds one.
const datasets = fixture.secrets.map((_, bank) => sampleDataset({ 1: 1000 + bank }, 2));
const { seal } = new Net(fixture, { datasets }).start().run().output(0, 'sealed')[0]!;
const executors = executorsOf(seal.header, manifest.executors).toSorted((a, b) => a - b);
const claim = { root: new Uint8Array(32).fill(1), digest: new Uint8Array(32).fill(2), unresolved: 0 };

function certify(signers: readonly number[], statement = resolutionStatement(0, seal.root, claim)) {
  const signature = suite.bls.aggregate(signers.map((bank) => fixture.sign(bank, statement)));
  return { claim, signers, signature };
}

const quorum = executors.slice(1);
const valid = certify(quorum);
const documentWith = (resolution: ResolutionCertificate) => sealDocument(manifest, { ...seal, resolution });
const verify = (document: object) => verifySeal(manifestDocument(manifest), document);

describe('the certificate of a resolution', () => {
  it('changes the result root and the totals of a seal, but not its link to the next epoch', async () => {
    const without = await verify(sealDocument(manifest, seal));
    expect(without).toMatchObject({
      resultRoot: toHex(seal.root),
      totals: { unresolved: 1 },
      resolution: { name: 'prices', version: 3, isCertified: false, signers: [] },
    });
    expect(await verify(documentWith(valid))).toMatchObject({
      resultRoot: toHex(claim.root),
      totals: { unresolved: 0 },
      resolution: { isCertified: true, signers: quorum.map((bank) => `bank-${bank}`) },
      next: without.next,
    });
  });

  const changed = (change: object) => ({ ...valid, claim: { ...claim, ...change } });
  it.each<[string, ResolutionCertificate, string]>([
    ['2f + 1 signers, which are no quorum', certify(executors.slice(2)), 'executors'],
    ['no signer', { ...valid, signers: [] }, 'executors'],
    ['a signer that did not sign', { ...valid, signers: executors }, 'signature'],
    ['another root', changed({ root: flipBit(claim.root) }), 'signature'],
    ['another digest', changed({ digest: flipBit(claim.digest) }), 'signature'],
    ['another count', changed({ unresolved: 1 }), 'signature'],
    ['a damaged signature', { ...valid, signature: flipBit(valid.signature) }, 'signature'],
    ['the seal’s own signature', { claim, signers: seal.executors, signature: seal.signature }, 'signature'],
    ['votes of another epoch', certify(quorum, resolutionStatement(1, seal.root, claim)), 'signature'],
    [
      'votes for another seal',
      certify(quorum, resolutionStatement(0, flipBit(seal.root), claim)),
      'signature',
    ],
  ])('is refused with %s', async (_, certificate, reason) => {
    await expect(verify(documentWith(certificate))).rejects.toMatchObject({
      detail: { code: 'SEAL_RESOLUTION_INVALID', reason },
    });
  });

  it.each(['resultRoot', 'resolution', 'totals'] as const)(
    'cannot be claimed by the member %s alone',
    async (member) => {
      const document = { ...sealDocument(manifest, seal), [member]: documentWith(valid)[member] };
      await expect(verify(document)).rejects.toMatchObject({ code: expect.stringMatching(/^DOCUMENT_/) });
    },
  );
});
