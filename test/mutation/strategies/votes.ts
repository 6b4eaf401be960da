import { ballotStatement } from '../../../src/consortium/consensus/certificate.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';

/** Returns strategies against votes that are sent to all banks. */
export const voteStrategies = () => ({
  /** Sends attestations whose electorate is this bank alone, in the last slot of the view. */
  'lone-elector': defineAdversary({
    name: 'lone-elector',
    attack: (outgoing, { decode, encode, sign, index, manifest }) =>
      outgoing.map((send) => {
        const message = decode(send.bytes);
        if (message.type !== 'vote') return send;
        const slot = { ...message.slot, index: manifest.faults + 2 };
        const vote = { ...message, phase: 'prepare' as const, slot, electorate: [index] };
        return { ...send, bytes: encode({ ...vote, signature: sign(ballotStatement(vote, manifest.size)) }) };
      }),
  }),
});
