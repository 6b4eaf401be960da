import type { MessageType } from '../../../protocol/wire/messages.js';
import type { Adversary, AttackContext } from './adversary.js';

/** A serialisable condition for when an attack is active. */
export type Trigger =
  /** The attack is always active. */
  | { readonly kind: 'always' }
  /** The attack is active from `fromMs` up to, but not including, `untilMs`. */
  | { readonly kind: 'between'; readonly fromMs: number; readonly untilMs: number }
  /** The attack is active at each input with probability `share`. */
  | { readonly kind: 'chance'; readonly share: number }
  /** The attack becomes active once the bank has received a message of this type. */
  | { readonly kind: 'after'; readonly received: MessageType };

function isActive(trigger: Trigger, { now, random, received: heard, memory }: AttackContext): boolean {
  switch (trigger.kind) {
    case 'always':
      return true;
    case 'between':
      return now >= trigger.fromMs && now < trigger.untilMs;
    case 'chance':
      return random.chance(trigger.share);
    case 'after': {
      const name = `received ${trigger.received}`;
      if (heard?.type === trigger.received) memory.set(name, true);
      return memory.has(name);
    }
  }
}

/** Returns a copy of an adversary whose attack is active only when both this trigger and its own one hold. */
export const withTrigger = (adversary: Adversary, trigger: Trigger): Adversary => ({
  ...adversary,
  trigger: (context) => isActive(trigger, context) && (adversary.trigger?.(context) ?? true),
});
