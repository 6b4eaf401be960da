import { leaderOf } from '../../../protocol/config/chain.js';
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

/** The statement a message signs, altered, with a signature of its own: the other half of an equivocation. */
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

/** Sends both versions of what it may sign once: of a draft one to each half, of everything else both to its receiver. */
export const equivocate = defineAdversary({
  name: 'equivocate',
  description:
    'signs two versions of its Commitments, votes and results, and as leader two drafts, one for each half',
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

/** A leader's own vote never travels: this one shows both of its votes to a bank that can see through it. */
function revealBothVotes(certificate: QuorumCertificate, context: AttackContext): AdversarialSend[] {
  const { manifest, index, accomplices, sign, encode } = context;
  const ballot = certifiedBallot(certificate);
  const vote: Message = {
    type: 'vote',
    ...ballot,
    holdings: null,
    signature: sign(ballotStatement(ballot, manifest.size)),
  };
  const observer = manifest.banks.findIndex((_, bank) => bank !== index && !accomplices.includes(bank));
  return [vote, otherVersion(vote, context)!].map((message) => ({ to: observer, bytes: encode(message) }));
}

export const doubleVote = defineAdversary({
  name: 'double-vote',
  description:
    'votes for two values in every phase and slot, first under a false signature; as leader shows both votes to another bank',
  attack: (outgoing, context) => {
    const messages = outgoing.map((send) => ({ send, message: context.decode(send.bytes) }));
    const led = messages.find(({ message }) => message.type === 'certificate')?.message;
    const votes = messages.flatMap(({ send, message }) => {
      const other = message.type === 'vote' ? otherVersion(message, context) : null;
      if (!other || message.type !== 'vote') return [send];
      // First under a signature that does not hold: who keeps that one cannot prove the other two.
      const unsigned = { ...message, signature: flipBit(message.signature) };
      return [unsigned, message, other].map((each) => ({ ...send, bytes: context.encode(each) }));
    });
    const leads =
      led?.type === 'certificate' &&
      leaderOf(context.bank.chain, led.certificate.slot.view) === context.index;
    return leads ? [...revealBothVotes(led.certificate, context), ...votes] : votes;
  },
});

/** What only one bank knows of a liar is in no seal, and ends no view of its: this one sees to it that one bank knows. */
export const confide = defineAdversary({
  name: 'confide',
  description: 'contradicts itself once an epoch, and shows the proof of it to one bank alone',
  attack: (outgoing, context) => {
    const { bank, received: heard, memory, index, manifest, accomplices, random, sign, encode } = context;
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
    const honest = [...manifest.banks.keys()].filter((each) => !accomplices.includes(each));
    return [...outgoing, { to: random.pick(honest), bytes: encode({ type: 'evidence', evidence }) }];
  },
});

export const replay = defineAdversary({
  name: 'replay',
  description: 'follows the protocol, and sends old messages, its own and those of others, to random banks',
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
