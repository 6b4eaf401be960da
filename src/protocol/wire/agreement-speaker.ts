import type { ConsensusSender } from '../consensus/agreement-host.js';
import type { Holding } from '../proposal/value.js';
import type { ProposalNotice } from './agreement-messages.js';
import type { MessageSender } from './courier.js';

/**
 * Agreement's words as messages of an epoch.
 * @param lastProposal the last proposal that this bank saw in a view, shown to the others when it gives up on it: so two halves
 * of a split view find each other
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
