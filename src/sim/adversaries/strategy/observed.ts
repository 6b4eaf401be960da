import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { adversaryNamed } from '../adversaries.js';
import type { AdversarialSend, Adversary } from './adversary.js';
import { combined } from './combined.js';
import { type Trigger, triggered } from './triggers.js';

/**
 * Combines built-in strategies into one adversary. The name of each is added to `acted` when it first takes effect.
 *
 * @throws `ADVERSARY_UNKNOWN`
 */
export function strategyOf(
  { strategies, trigger }: { readonly strategies: readonly string[]; readonly trigger: Trigger },
  acted: Set<string>,
): Adversary {
  const named = strategies.map((name) =>
    noted(triggered(adversaryNamed(name), trigger), () => acted.add(name)),
  );
  return named.length === 1 ? named[0]! : combined(named);
}

/** Wraps a strategy so that `note` is called whenever it departs from honest behaviour. */
function noted({ records, core, hears, attack, tags, ...rest }: Adversary, note: () => void): Adversary {
  const noteIf = <T>(isNews: boolean, result: T): T => {
    if (isNews) note();
    return result;
  };
  return {
    ...rest,
    ...(records && {
      records: (dataset, context) => {
        const altered = records(dataset, context);
        return noteIf(altered !== dataset, altered);
      },
    }),
    ...(tags && {
      tags: (outgoing, context) => {
        const sent = tags(outgoing, {
          ...context,
          later: (deltas, action) => noteIf(true, context.later(deltas, action)),
          pretend: (digest, witness) => noteIf(true, context.pretend(digest, witness)),
        });
        return noteIf(!areSame(sent, outgoing), sent);
      },
    }),
    ...(core && { core: (context) => noteIf(true, core(context)) }),
    ...(hears && {
      hears: (context) => {
        const heard = hears(context);
        return noteIf(!heard, heard);
      },
    }),
    ...(attack && {
      attack: (outgoing, context) => {
        const sent = attack(outgoing, context);
        return noteIf(!areSame(sent, outgoing), sent);
      },
    }),
  };
}

const areSame = (sent: readonly AdversarialSend[], outgoing: readonly AdversarialSend[]): boolean =>
  sent.length === outgoing.length && sent.every((send, i) => isSame(send, outgoing[i]!));

const isSame = (a: AdversarialSend, b: AdversarialSend): boolean =>
  a === b || (a.to === b.to && !a.after && equalBytes(a.bytes, b.bytes));
