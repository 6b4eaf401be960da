import type { Dataset } from '../../data/records/dataset.js';
import type { Bank } from '../../protocol/bank/bank.js';
import type { Effects, Input } from '../../protocol/effects/effects.js';
import { messageTypeOf } from '../../protocol/wire/message-codec.js';
import { createMessageReader } from '../network/message-reader.js';
import { type AdversarialSend, type Adversary, type AttackContext, checkedSends } from './adversary.js';
import * as protocolParts from './protocol-parts.js';
import { wholeDraft } from './toolkit/drafts.js';

/** The part of an {@link AttackContext} that is the same for every input. */
export type AttackTools = Omit<
  AttackContext,
  | 'protocol'
  | 'bank'
  | 'dataset'
  | 'input'
  | 'incoming'
  | 'received'
  | 'receivedType'
  | 'step'
  | 'now'
  | 'memory'
  | 'stop'
>;

/** Applies an adversary to the steps of one bank. */
export class Attacker {
  /** Whether the adversary has asked to halt the bank. */
  hasStopped = false;
  readonly #memory = new Map<string, unknown>();
  readonly #read: ReturnType<typeof createMessageReader>;
  #steps = 0;

  constructor(
    readonly adversary: Adversary,
    readonly tools: AttackTools,
  ) {
    this.#read = createMessageReader(tools.manifest.size);
  }

  /** Returns the adversary's view of the next input. */
  contextOf(input: Input, bank: Bank, now: number, datasetInUse: () => Dataset): AttackContext {
    const read = this.#read;
    return {
      ...this.tools,
      protocol: protocolParts,
      bank,
      get dataset() {
        return datasetInUse();
      },
      input,
      get received() {
        const message = input.type === 'message' ? read(input.bytes) : null;
        return message?.type === 'draft' ? { ...message, draft: wholeDraft(message.draft, this) } : message;
      },
      get receivedType() {
        return input.type === 'message' ? (read(input.bytes)?.type ?? null) : null;
      },
      incoming: input.type === 'message' ? input : null,
      step: ++this.#steps,
      now,
      memory: this.#memory,
      stop: () => {
        this.hasStopped = true;
      },
    };
  }

  /** Returns the messages to send, after the adversary's attack if it is active. */
  tamper(context: AttackContext, effects: Effects): readonly AdversarialSend[] {
    const { adversary } = this;
    if (!adversary.attack || (adversary.trigger && !adversary.trigger(context))) return effects.send;
    const outgoing = effects.send.map((send) => unabridged(send, context, effects));
    return checkedSends(adversary, adversary.attack(outgoing, context));
  }
}

/**
 * Expands a draft or a seal that omits what its receiver already knows. Strategies work on the full forms,
 * which every bank also accepts.
 */
function unabridged(send: AdversarialSend, context: AttackContext, effects: Effects): AdversarialSend {
  if (messageTypeOf(send.bytes) === 'compact-seal') {
    return { ...(effects.send.find(({ bytes }) => messageTypeOf(bytes) === 'seal') ?? send), to: send.to };
  }
  const message = messageTypeOf(send.bytes) === 'draft' ? context.decode(send.bytes) : null;
  if (message?.type !== 'draft') return send;
  return { ...send, bytes: context.encode({ ...message, draft: wholeDraft(message.draft, context) }) };
}
