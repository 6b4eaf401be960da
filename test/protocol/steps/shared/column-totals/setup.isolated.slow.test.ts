import { expect, it, vi } from 'vitest';
import { developmentTerms } from '../../../../../src/consortium/manifest/proof-terms.js';
import { proposalDigest } from '../../../../../src/consortium/setup/manifest-proposal.js';
import { proposeManifest } from '../../../../../src/consortium/setup/setup.js';
import { readSetupDocument } from '../../../../../src/consortium/setup/setup-documents.js';
import { CIRCUIT_DIGEST } from '../../../../../src/crypto/proofs/circuit-constants.js';
import { developmentKey } from '../../../../../src/crypto/proofs/development-key.js';
import { VerificationKey } from '../../../../../src/crypto/proofs/groth16.js';
import * as ceremony from '../../../../../src/extensions/zk/ceremony/ceremony.js';
import { ceremonyKeys } from '../../../../../src/node/setup/ceremony-keys.js';
import { proofKeyFacts } from '../../../../../src/report/text/proof-words.js';
import { proposalDocument } from '../../../../formats/proposal-document.js';
import { otherKey, proving } from './proving-fixture.js';

// A ceremony for the whole circuit takes too long: its verification has tests of its own, and here only its answer counts.
const verifyCeremony = vi.spyOn(ceremony, 'verifyCeremony');

it('a bank accepts only proof keys from a finished ceremony among the proposal’s banks', async () => {
  const phases = [
    ['bank-1', 'bank-0'],
    ['bank-2', 'bank-3'],
  ].map((contributors) => ({ contributors }));
  const status = {
    key: VerificationKey.decode(otherKey()),
    circuit: CIRCUIT_DIGEST,
    head: '11'.repeat(32),
    phases,
  };
  const answers = (other: object) => verifyCeremony.mockResolvedValue({ ...status, ...other } as never);
  answers({});
  const { manifest, suite } = await proving(await ceremonyKeys('c', []), { dryRun: false });
  const proposal = proposeManifest({ ...manifest.body, profile: 'shared' }, suite.bls);
  expect(readSetupDocument(proposalDocument(proposal))).toMatchObject({
    proposal: { proofs: manifest.proofs },
  });
  expect(proofKeyFacts(proposal.proofs).join()).toMatch(/phase 1 by bank-0.*phase 2 by bank-2/);
  await ceremonyKeys('c', proposal.banks);
  expect(verifyCeremony).toHaveBeenLastCalledWith(expect.anything(), proposal.banks);
  for (const other of [{ key: null }, { practice: true }]) {
    answers(other);
    await expect(ceremonyKeys('c', proposal.banks)).rejects.toMatchObject({ code: 'USAGE_INVALID' });
  }
  // Each bank builds the proposal from its own copy, so banks with different ceremonies do not sign.
  for (const other of [
    { key: developmentKey() },
    { head: '22'.repeat(32) },
    { phases: phases.toReversed() },
  ]) {
    answers(other);
    const proofs = { ...proposal.proofs!, ...(await ceremonyKeys('c', proposal.banks)) };
    expect(proposalDigest({ ...proposal, proofs })).not.toEqual(proposalDigest(proposal));
  }
  expect(() => proposeManifest({ ...proposal, proofs: developmentTerms() }, suite.bls)).toThrow(
    /development keys/,
  );
});
