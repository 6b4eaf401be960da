/** Liars among banks that vote to all. */
export const voting = ({ defineAdversary, ballotStatement, leaderOf }) => ({
  /** Attests to the others as an electorate of one, in the last slot of the view. */
  'lone-elector': defineAdversary({
    name: 'lone-elector',
    attack: (outgoing, { decode, encode, sign, index, manifest }) =>
      outgoing.map((send) => {
        const message = decode(send.bytes);
        if (message.type !== 'vote') return send;
        const slot = { ...message.slot, index: manifest.faults + 2 };
        const vote = { ...message, phase: 'prepare', slot, electorate: [index] };
        return { ...send, bytes: encode({ ...vote, signature: sign(ballotStatement(vote, manifest.size)) }) };
      }),
  }),

  /** Gives its first vote to all but one bank, and its second one to that bank alone. */
  'late-confidant': defineAdversary({
    name: 'late-confidant',
    attack: (outgoing, { decode, bank, index, manifest }) =>
      outgoing.filter(({ to, bytes }) => {
        const message = decode(bytes);
        if (message.type !== 'vote') return message.type !== 'certificate';
        const leader = leaderOf(bank.chain, message.slot.view);
        const confidant = manifest.banks.findIndex((_, other) => other !== leader && other !== index);
        return (message.phase === 'commit') === (to === confidant);
      }),
  }),
});
