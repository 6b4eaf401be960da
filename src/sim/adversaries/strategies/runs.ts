/** Attacks on the rule that a draft has the inputs of one run, the latest. */

import { commitmentStatement } from '../../../protocol/commitment/commitment.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import { defineAdversary } from '../adversary.js';

/** The number of commitments for made-up runs that accompany each real one. */
const FALSE_RUNS = 3;

export const staleRun = defineAdversary({
  name: 'stale-run',
  description: 'stays in the first run of each epoch, and also signs commitments for ever new runs',
  accepts: ({ input, bank }) => input.type !== 'start' || bank.neededRuns.length === 0,
  attack: (outgoing, { decode, encode, sign, step }) =>
    outgoing.flatMap((send) => {
      const message = messageTypeOf(send.bytes) === 'commitment' ? decode(send.bytes) : null;
      if (message?.type !== 'commitment') return [send];
      const madeUp = Array.from({ length: FALSE_RUNS }, (_, i) => {
        const unsigned = { ...message.commitment, run: Number.MAX_SAFE_INTEGER - FALSE_RUNS * step - i };
        const commitment = { ...unsigned, signature: sign(commitmentStatement(unsigned)) };
        return { ...send, bytes: encode({ ...message, commitment }) };
      });
      return [...madeUp, send];
    }),
});
