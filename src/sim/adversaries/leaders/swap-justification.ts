import { type QuorumCertificate, timeoutStatement } from '../../../protocol/consensus/certificate.js';
import { TimeoutCollector } from '../../../protocol/consensus/pacemaker.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';

/** The state that a leader keeps secret about a view that it led. */
interface HiddenView {
  readonly draft: MessageOf<'draft'>;
  readonly timeouts: TimeoutCollector;
  prepared: QuorumCertificate | null;
}

/**
 * Forwards the next leader's new-view message with a timeout certificate that requires the hidden value. It
 * may arrive before the genuine message.
 */
function forwardWithHiddenLock(
  open: MessageOf<'new-view'>,
  { draft, timeouts, prepared }: HiddenView,
  context: AttackContext,
): AdversarialSend[] {
  const { index, sign } = context;
  if (!prepared || open.view !== prepared.slot.view + 1) return [];
  const { epoch, slot } = prepared;
  const signature = sign(timeoutStatement(epoch, slot.view, slot));
  timeouts.add(index, { epoch, view: slot.view, certificate: prepared, justification: null, signature });
  const justification = timeouts.certify(slot.view);
  if (!justification) return [];
  const header = { ...draft.draft.header, slot: { view: open.view, index: 0 } };
  const shown = {
    newView: { ...open, justification },
    draft: { ...draft, draft: { ...draft.draft, header } },
  };
  return toOthers({ type: 'forward', ...shown, wantsAcknowledgement: false }, context);
}

/**
 * Tries to make the next leader's view fail after seeing that leader's VRF output, which would let it choose
 * between two schedules.
 */
export const swapJustification = defineAdversary({
  name: 'swap-justification',
  description:
    'as leader, hides its prepare certificate, then forwards the next new-view message with timeouts that reveal it',
  attack: (outgoing, context) => {
    const { memory, manifest, suite, bank, received, input, decode } = context;
    const name = `secret/${bank.chain.epoch}`;
    let secret = memory.get(name) as HiddenView | undefined;
    if (secret?.prepared) {
      if (heard?.type === 'timeout' && input.type === 'message') secret.timeouts.add(input.from, heard);
      return heard?.type === 'new-view' ? forwardWithHiddenLock(heard, secret, context) : [];
    }
    return outgoing.filter(({ bytes }) => {
      const message = decode(bytes);
      if (message.type === 'draft') {
        secret = {
          draft: message,
          timeouts: new TimeoutCollector(manifest, suite, bank.chain.epoch),
          prepared: null,
        };
        memory.set(name, secret);
      }
      if (secret && message.type === 'certificate') secret.prepared ??= message.certificate;
      return !secret?.prepared && !(message.type === 'vote' && isLeader(context, message.slot.view));
    });
  },
});
