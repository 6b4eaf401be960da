import {
  ballotStatement,
  certifiedBallot,
  type QuorumCertificate,
} from '../../../protocol/consensus/certificate.js';
import { commitmentStatement } from '../../../protocol/proposal/commitment.js';
import { draftDigest, proposalStatement } from '../../../protocol/proposal/draft.js';
import { resultStatement } from '../../../protocol/seal/seal.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { flipBit } from '../strategy/forgery.js';

/**
 * Returns a correctly signed message that conflicts with the given one, or null for other types of message.
 */
function otherVersion(message: Message, context: AttackContext): Message | null {
  const { sign, manifest } = context;
  if (message.type === 'commitment') {
    const commitment = { ...message.commitment, dataRoot: flipBit(message.commitment.dataRoot) };
    const signature = sign(commitmentStatement(commitment));
    return { ...message, commitment: { ...commitment, signature } };
  }
  if (message.type === 'vote') {
    const vote = { ...message, value: flipBit(message.value) };
    return { ...vote, signature: sign(ballotStatement(vote, manifest.size)) };
  }
  if (message.type === 'result') {
    const result = { ...message, root: flipBit(message.root) };
    return { ...result, signature: sign(resultStatement(result.epoch, result)) };
  }
  if (message.type === 'draft') {
    const header = { ...message.draft.header, commonRoot: flipBit(message.draft.header.commonRoot) };
    const signature = sign(proposalStatement(header.epoch, header.slot, draftDigest(header)));
    return { ...message, draft: { ...message.draft, header }, signature };
  }
  return null;
}

/**
 * Signs two versions of each statement that may be signed only once. Each half of the banks gets one version
 * of a draft, and every receiver gets both versions of the other statements.
 */
export const equivocate = defineAdversary({
  name: 'equivocate',
  description:
    'signs two versions of its commitments, votes and results, and as leader sends each half of the banks a different draft',
  attack: (outgoing, context) =>
    outgoing.flatMap((send, i) => {
      const message = context.decode(send.bytes);
      const other = otherVersion(message, context);
      if (!other) return [send];
      const second = { ...send, bytes: context.encode(other) };
      if (message.type === 'draft') return [i % 2 === 0 ? send : second];
      return [send, second];
    }),
});

/**
 * Sends two conflicting votes of a leader to an honest bank. A leader's own vote need not cross the network,
 * so the double vote could otherwise go unseen.
 */
function revealBothVotes(certificate: QuorumCertificate, context: AttackContext): AdversarialSend[] {
  const { manifest, sign, encode } = context;
  const ballot = certifiedBallot(certificate);
  const vote: Message = {
    type: 'vote',
    ...ballot,
    holdings: null,
    signature: sign(ballotStatement(ballot, manifest.size)),
  };
  const to = honestBanks(context)[0] ?? -1;
  return [vote, otherVersion(vote, context)!].map((message) => ({ to, bytes: encode(message) }));
}

export const doubleVote = defineAdversary({
  name: 'double-vote',
  description:
    'votes for two values in every phase and slot, after a vote with an invalid signature; as leader, shows both votes to one bank',
  attack: (outgoing, context) => {
    const messages = outgoing.map((send) => ({ send, message: context.decode(send.bytes) }));
    const led = messages.find(({ message }) => message.type === 'certificate')?.message;
    const votes = messages.flatMap(({ send, message }) => {
      const other = message.type === 'vote' ? otherVersion(message, context) : null;
      if (!other || message.type !== 'vote') return [send];
      // An invalid signature goes first. A bank that kept only the first vote could not prove the
      // equivocation.
      const unsigned = { ...message, signature: flipBit(message.signature) };
      return [unsigned, message, other].map((each) => ({ ...send, bytes: context.encode(each) }));
    });
    const leads = led?.type === 'certificate' && isLeader(context, led.certificate.slot.view);
    return leads ? [...revealBothVotes(led.certificate, context), ...votes] : votes;
  },
});

/**
 * Tests that evidence spreads. Evidence that only one bank knows would appear in no seal and would not end
 * this bank's views.
 */
export const confide = defineAdversary({
  name: 'confide',
  description: 'equivocates once in each epoch, and sends the evidence to only one bank',
  attack: (outgoing, context) => {
    const { bank, received, memory, index, random, sign, encode } = context;
    const { epoch } = bank.chain;
    if (memory.get('confided') === epoch || heard?.type !== 'certificate') return outgoing;
    memory.set('confided', epoch);
    const signRandomCommit = () => {
      const statement = {
        type: 'commit',
        epoch,
        slot: { view: 0, index: 0 },
        body: random.bytes(32),
      } as const;
      return { statement, signature: sign(statement) };
    };
    const evidence = {
      kind: 'equivocation',
      accused: index,
      first: signRandomCommit(),
      second: signRandomCommit(),
    } as const;
    return [
      ...outgoing,
      { to: random.pick(honestBanks(context)), bytes: encode({ type: 'evidence', evidence }) },
    ];
  },
});

export const replay = defineAdversary({
  name: 'replay',
  description: 'follows the protocol, and replays old messages, its own and those of others, to random banks',
  attack: (outgoing, { memory, random, manifest, index, input }) => {
    const old = (memory.get('old') as Uint8Array[] | undefined) ?? [];
    if (input.type === 'message' && old.length < 256) old.push(input.bytes);
    const replays: AdversarialSend[] = [];
    if (old.length > 0)
      for (let i = 0; i < 2; i++) {
        const to = random.int(manifest.size);
        if (to !== index) replays.push({ to, bytes: random.pick(old) });
      }
    if (old.length < 256) old.push(...outgoing.slice(0, 1).map((send) => send.bytes));
    memory.set('old', old);
    return [...outgoing, ...replays];
  },
});
