import type { Speaker } from '../consensus/agreement-host.js';
import type { Holding } from '../proposal/value.js';
import type { ProposalNotice } from './agreement-messages.js';
import type { Courier } from './courier.js';

/**
 * Agreement's words as messages of an epoch.
 * @param lastProposal the last proposal that this bank saw in a view, shown to the others when it gives up on it: so two halves
 * of a split view find each other
 */
export function speakerOf(
  courier: Courier,
  lastProposal: (view: number) => ProposalNotice | null,
): Speaker<readonly Holding[]> {
  return {
    vote: (to, vote, holdings) => courier.send(to, { type: 'vote', ...vote, holdings }),
    certificate: (certificate, to) => {
      const message = { type: 'certificate', certificate } as const;
      if (to === undefined) courier.broadcast(message);
      else courier.send(to, message);
    },
    timeout: (timeout) =>
      courier.broadcast({ type: 'timeout', ...timeout, proposal: lastProposal(timeout.view) }),
  };
}
