import { type Ballot, ballotStatement } from '../../../protocol/consensus/certificate.js';
import { type Tally, VoteCollector } from '../../../protocol/consensus/votes.js';
import {
  AttestationTally,
  attestationBallot,
  type EpochVote,
  verifyAttestations,
} from '../../../protocol/proposal/attestations.js';
import { type DraftHeader, draftDigest, proposalStatement } from '../../../protocol/proposal/draft.js';
import type { NonAttester } from '../../../protocol/proposal/silent-input.js';
import { agreedValue } from '../../../protocol/proposal/value.js';
import type { Message, MessageOf } from '../../../protocol/wire/messages.js';
import type { AttackContext } from './adversary.js';

/** The state of the vote on a forged draft. The leader's core does not know about it. */
export interface ForgedBallot {
  readonly view: number;
  readonly header: DraftHeader;
  tally: Tally<EpochVote>;
}

/** Signs an attestation of a draft without checking the bank's column and without holding any slices. */
export function blindAttestation(
  { header }: { readonly header: DraftHeader },
  { manifest, sign }: AttackContext,
): MessageOf<'vote'> {
  const ballot = attestationBallot(manifest, header, []);
  return { type: 'vote', ...ballot, holdings: [], signature: sign(ballotStatement(ballot, manifest.size)) };
}

/**
 * Counts a vote on a forged draft, and returns the leader's next message, if any.
 * @param nonAttesting returns what an input signed earlier. If given, the leader proceeds without the inputs
 * that have not attested.
 */
export function countForgedVote(
  forged: ForgedBallot,
  from: number,
  vote: MessageOf<'vote'>,
  context: AttackContext,
  nonAttesting: ((bank: number) => NonAttester) | null = null,
): Message | null {
  const { manifest, suite, sign } = context;
  const { header, tally } = forged;
  tally.add(from, vote);
  const certificate = tally.certify();
  const open = (ballot: Omit<Ballot, 'electorate'>): void => {
    const own = { ...ballot, electorate: null };
    forged.tally = new VoteCollector(manifest, suite, ballot);
    const signature = sign(ballotStatement(own, manifest.size));
    forged.tally.add(context.index, { ...own, holdings: null, signature });
  };
  if (certificate) {
    const { epoch, slot, value } = certificate;
    open({ phase: 'commit', epoch, slot, value });
    return { type: 'certificate', certificate };
  }
  const attestations = tally instanceof AttestationTally ? tally.bundle([], nonAttesting) : null;
  const attested = attestations && verifyAttestations(manifest, suite, header, attestations);
  if (!attested) return null;
  const { epoch } = header;
  const slot = { ...header.slot, index: header.slot.index + 1 };
  const value = agreedValue(draftDigest(header), attested.agreed);
  open({ phase: 'prepare', epoch, slot, value });
  const signature = sign(proposalStatement(epoch, slot, value));
  return { type: 'proposal', slot, header, attestations, signature };
}
