import { leaderOf } from '../../../protocol/config/chain.js';
import { ballotStatement } from '../../../protocol/consensus/certificate.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import { defineAdversary } from '../strategy/adversary.js';

/** Has one honest bank hold certificates that the leader cannot make. */
export const privateVote = defineAdversary({
  name: 'private-vote',
  description: 'votes to one bank alone, which does not lead, and passes no certificate on',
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

/** Times that it shows a certificate to each bank. */
const CERTIFICATE_COPIES = 100;

/** Who answered each copy with its vote to all would send n times what the liar does. */
export const certificateEcho = defineAdversary({
  name: 'certificate-echo',
  description: 'sends every certificate a hundred times, so that it be answered as often',
  attack: (outgoing) =>
    outgoing.flatMap((send) =>
      messageTypeOf(send.bytes) === 'certificate'
        ? Array.from({ length: CERTIFICATE_COPIES }, () => send)
        : [send],
    ),
});

/** No bank hears both of its votes: the one to the leader is known to the others only inside a certificate. */
export const splitVote = defineAdversary({
  name: 'split-vote',
  description: 'votes as it should to the leader, and for another value to everybody else',
  attack: (outgoing, { decode, encode, sign, bank, manifest }) =>
    outgoing.map((send) => {
      const message = decode(send.bytes);
      if (message.type !== 'vote' || send.to === leaderOf(bank.chain, message.slot.view)) return send;
      const other = { ...message, value: message.value.map((byte) => ~byte) };
      return { ...send, bytes: encode({ ...other, signature: sign(ballotStatement(other, manifest.size)) }) };
    }),
});
