import type { ConsensusSender } from '../consensus/agreement-host.js';
import type { Holding } from '../proposal/value.js';
import type { ProposalNotice } from './agreement-messages.js';
import type { MessageSender } from './courier.js';

/**
 * Sends the votes, certificates and timeouts of consensus as messages of an epoch.
 * @param lastProposal returns the last proposal that this bank saw in a view. It is attached to timeouts, so
 * that an equivocating leader is detected.
 */
export function consensusSender(
  sender: MessageSender,
  lastProposal: (view: number) => ProposalNotice | null,
): ConsensusSender<readonly Holding[]> {
  return {
    vote: (to, vote, holdings) => sender.send(to, { type: 'vote', ...vote, holdings }),
    certificate: (certificate, to) => {
      const message = { type: 'certificate', certificate } as const;
      if (to === undefined) sender.broadcast(message);
      else sender.send(to, message);
    },
    timeout: (timeout) =>
      sender.broadcast({ type: 'timeout', ...timeout, proposal: lastProposal(timeout.view) }),
  };
}
