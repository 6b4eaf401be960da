import { unlessRefused } from '../../../src/errors/error.js';
import type { MessageType } from '../../../src/protocol/wire/messages.js';
import type { AdversarialSend, Adversary, AttackContext } from '../../../src/sim/adversaries/adversary.js';
import { remember } from '../../../src/sim/adversaries/toolkit/attack-steps.js';

/**
 * Combines several strategies in one bank. Each alters the records in turn, the core receives only the inputs
 * that all of them accept, and outgoing messages pass through the attacks in order. Malformed bytes skip the
 * later attacks. If several strategies replace the core or the claims, the first one applies.
 */
export function combineAdversaries(strategies: readonly Adversary[]): Adversary {
  const core = strategies.find((each) => each.core)?.core;
  const claims = strategies.find((each) => each.claims)?.claims;
  const altering = strategies.filter((each) => each.records);
  return {
    name: strategies.map(({ name }) => name).join('+'),
    ...(core && { core }),
    ...(claims && { claims }),
    ...(altering.length > 0 && {
      records: (dataset, context) =>
        altering.reduce((altered, each) => each.records!(altered, context), dataset),
    }),
    oprf: (outgoing, context) =>
      strategies.reduce((sent, { oprf }) => oprf?.(sent, context) ?? sent, outgoing),
    accepts: (context) => strategies.every((each) => each.accepts?.(withOwnMemory(each, context)) ?? true),
    attack: (outgoing, context) =>
      strategies.reduce((sent, each) => applyAttack(each, sent, withOwnMemory(each, context)), outgoing),
  };
}

function applyAttack(
  { attack, trigger }: Adversary,
  outgoing: readonly AdversarialSend[],
  context: AttackContext,
): readonly AdversarialSend[] {
  if (!attack || (trigger && !trigger(context))) return outgoing;
  const messages = outgoing.filter(({ bytes }) => unlessRefused(() => context.decode(bytes)));
  const noise = outgoing.filter((send) => !messages.includes(send));
  // An earlier strategy may have changed a message so that this one can no longer process it.
  return unlessRefused(() => [...attack(messages, context), ...noise]) ?? outgoing;
}

/** Gives a strategy its own memory, so that combined strategies do not overwrite each other's state. */
function withOwnMemory({ name }: Adversary, context: AttackContext): AttackContext {
  const own = remember(context, `of ${name}`, () => new Map());
  return Object.create(context, { memory: { value: own } }) as AttackContext;
}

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

function isActive(trigger: Trigger, { now, random, received, memory }: AttackContext): boolean {
  switch (trigger.kind) {
    case 'always':
      return true;
    case 'between':
      return now >= trigger.fromMs && now < trigger.untilMs;
    case 'chance':
      return random.chance(trigger.share);
    case 'after': {
      const name = `received ${trigger.received}`;
      if (received?.type === trigger.received) memory.set(name, true);
      return memory.has(name);
    }
  }
}

/** Returns a copy of an adversary whose attack is active only when both this trigger and its own one hold. */
export const withTrigger = (adversary: Adversary, trigger: Trigger): Adversary => ({
  ...adversary,
  trigger: (context) => isActive(trigger, context) && (adversary.trigger?.(context) ?? true),
});
