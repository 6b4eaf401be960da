import { leaderOf } from '../../../protocol/config/chain.js';
import { type QuorumCertificate, timeoutStatement } from '../../../protocol/consensus/certificate.js';
import { TimeoutCollector } from '../../../protocol/consensus/pacemaker.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';

/** What it keeps to itself of a view that it led. */
interface HiddenView {
  readonly draft: MessageOf<'draft'>;
  readonly timeouts: TimeoutCollector;
  prepared: QuorumCertificate | null;
}

/** The next leader's Open beside a proof that demands the secret value, for all: it may come before the true one. */
function forwardWithHiddenLock(
  open: MessageOf<'new-view'>,
  { draft, timeouts, prepared }: HiddenView,
  context: AttackContext,
): AdversarialSend[] {
  const { manifest, index, sign, encode } = context;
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
  const bytes = encode({ type: 'forward', ...shown, wantsAcknowledgement: false });
  return [...manifest.banks.keys()].filter((to) => to !== index).map((to) => ({ to, bytes }));
}

/** Would choose the next schedule after it has seen the next leader's VRF output, if it could make that one's view fail. */
export const swapJustification = defineAdversary({
  name: 'swap-justification',
  description:
    'as leader keeps its prepare certificate secret, then passes on the next Open with timeouts that show it',
  attack: (outgoing, context) => {
    const { memory, manifest, suite, bank, index, received: heard, input, decode } = context;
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
      return (
        !secret?.prepared && !(message.type === 'vote' && leaderOf(bank.chain, message.slot.view) === index)
      );
    });
  },
});
