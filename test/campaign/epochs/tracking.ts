import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import type { AdversarialSend, Adversary } from '../../../src/sim/adversaries/adversary.js';
import { combineAdversaries, type Trigger, withTrigger } from '../../sim/adversaries/combine.js';

/**
 * Combines strategies into one adversary. Built-in ones may be given by name. A strategy's name is added to
 * `acted` when it first deviates from honest behaviour.
 *
 * @throws `ADVERSARY_UNKNOWN`
 */
export function createTrackedAdversary(
  {
    strategies,
    trigger,
  }: { readonly strategies: readonly (string | Adversary)[]; readonly trigger: Trigger },
  acted: Set<string>,
): Adversary {
  const named = strategies.map((strategy) => {
    const adversary = resolveAdversary(strategy);
    return trackDeviations(withTrigger(adversary, trigger), () => acted.add(adversary.name));
  });
  return named.length === 1 ? named[0]! : combineAdversaries(named);
}

/** Wraps a strategy so that `onDeviation` is called whenever it departs from honest behaviour. */
function trackDeviations(
  { records, claims, core, accepts, attack, oprf, ...rest }: Adversary,
  onDeviation: () => void,
): Adversary {
  const reportIf = <T>(hasDeviated: boolean, result: T): T => {
    if (hasDeviated) onDeviation();
    return result;
  };
  return {
    ...rest,
    ...(records && {
      records: (dataset, context) => {
        const altered = records(dataset, context);
        return reportIf(altered !== dataset, altered);
      },
    }),
    ...(claims && {
      claims: (own, context) => {
        const altered = claims(own, context);
        return reportIf(altered !== own, altered);
      },
    }),
    ...(oprf && {
      oprf: (outgoing, context) => {
        const sent = oprf(outgoing, {
          ...context,
          later: (deltas, action) => reportIf(true, context.later(deltas, action)),
          forgeElement: (digest, element) => reportIf(true, context.forgeElement(digest, element)),
        });
        return reportIf(!areSame(sent, outgoing), sent);
      },
    }),
    ...(core && { core: (context) => reportIf(true, core(context)) }),
    ...(accepts && {
      accepts: (context) => {
        const isAccepted = accepts(context);
        return reportIf(!isAccepted, isAccepted);
      },
    }),
    ...(attack && {
      attack: (outgoing, context) => {
        const sent = attack(outgoing, context);
        return reportIf(!areSame(sent, outgoing), sent);
      },
    }),
  };
}

const areSame = (sent: readonly AdversarialSend[], outgoing: readonly AdversarialSend[]): boolean =>
  sent.length === outgoing.length && sent.every((send, i) => isSame(send, outgoing[i]!));

const isSame = (a: AdversarialSend, b: AdversarialSend): boolean =>
  a === b || (a.to === b.to && !a.after && equalBytes(a.bytes, b.bytes));
