import { type ManifestProposal, proposalDigest } from '../../src/consortium/setup/manifest-proposal.js';
import { inHex, SETUP_FORMATS } from '../../src/consortium/setup/setup-documents.js';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { encode } from '../../src/crypto/encoding/encoding.js';
import { optionalSchemaCodec } from '../../src/data/schema/schema.js';

/** Returns the document in which earlier releases stored the proposal for a first manifest. It is still read. */
export function proposalDocument(proposal: ManifestProposal): object {
  const { predecessor: _none, ...oprf } = proposal.oprf ?? {};
  return {
    format: SETUP_FORMATS.proposal,
    version: 1,
    digest: toHex(proposalDigest(proposal)),
    protocol: proposal.protocol,
    name: proposal.name,
    faults: proposal.faults,
    profile: proposal.profile,
    parameters: { ...proposal.parameters },
    banks: proposal.banks.map(inHex),
    ...(proposal.roles && {
      roles: proposal.roles.map((role) => ({ ...role, banks: role.banks.map((i) => proposal.banks[i]!.id) })),
    }),
    ...(proposal.proofs && { proofs: inHex(proposal.proofs) }),
    ...(proposal.oprf && { oprf }),
    schema: toHex(encode(optionalSchemaCodec, proposal.schema)),
  };
}
