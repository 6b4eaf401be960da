import { leaderOf } from '../../../protocol/config/chain.js';
import { ballotStatement } from '../../../protocol/consensus/certificate.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import { defineAdversary } from '../strategy/adversary.js';

/** Lets one honest bank assemble certificates that the leader cannot. */
export const privateVote = defineAdversary({
  name: 'private-vote',
  description: 'sends its votes to only one bank, which is not the leader, and forwards no certificates',
  attack: (outgoing, { decode, bank, manifest, accomplices }) =>
    outgoing.flatMap((send) => {
      const message = decode(send.bytes);
      if (message.type === 'certificate') return [];
      if (message.type !== 'vote') return [send];
      const leader = leaderOf(bank.chain, message.slot.view);
      const to = manifest.banks.findIndex((_, other) => other !== leader && !accomplices.includes(other));
      return to >= 0 && [leader, to].includes(send.to) ? [{ ...send, to }] : [];
    }),
});

/** The number of times that `certificate-echo` sends each certificate. */
const CERTIFICATE_COPIES = 100;

/**
 * Tests for amplification: a bank that answered each copy by broadcasting its vote would send n times as much
 * as the attacker.
 */
export const certificateEcho = defineAdversary({
  name: 'certificate-echo',
  description: 'sends every certificate a hundred times, to provoke as many responses',
  attack: (outgoing) =>
    outgoing.flatMap((send) =>
      messageTypeOf(send.bytes) === 'certificate'
        ? Array.from({ length: CERTIFICATE_COPIES }, () => send)
        : [send],
    ),
});

/**
 * Equivocates so that no bank receives both votes. The others see the leader's copy only inside a
 * certificate.
 */
export const splitVote = defineAdversary({
  name: 'split-vote',
  description: 'sends the correct vote to the leader, and a vote for another value to all other banks',
  attack: (outgoing, context) =>
    rewriteMessages(outgoing, context, (message, to) => {
      const { sign, bank, manifest } = context;
      if (message.type !== 'vote' || to === leaderOf(bank.chain, message.slot.view)) return message;
      const other = { ...message, value: message.value.map((byte) => ~byte) };
      return { ...other, signature: sign(ballotStatement(other, manifest.size)) };
    }),
});
