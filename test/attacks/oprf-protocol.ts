import { isDeepStrictEqual } from 'node:util';
import { isConcordatError } from '../../src/errors/error.js';
import type { Attacks } from './attack.js';
import { searchChoices } from './oprf-choice.js';
import { attacksOnClients } from './oprf-clients.js';
import type { Check, NetworkAttack, NetworkTerms } from './oprf-network.js';
import { OprfNetwork } from './oprf-network.js';
import { attacksOnServers } from './oprf-servers.js';

/**
 * Returns the attacks on OPRF servers and clients, titled by the property that each tries to break. The seed chooses the order of messages.
 * An exception after a violation is taken for its consequence, and ignored.
 */
export function oprfProtocolAttacks(): Attacks {
  const refusal = (action: () => unknown) => {
    try {
      action();
      return 'accepted';
    } catch (error) {
      if (isConcordatError(error)) return error.code;
      throw error;
    }
  };
  const runner =
    (attack: NetworkAttack) =>
    (seed = 1) => {
      const violations: string[] = [];
      const check: Check = (actual, expected, what) => {
        if (!isDeepStrictEqual(actual, expected))
          violations.push(`${what}: ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`);
      };
      let networks = 0;
      const network = (terms: NetworkTerms = {}) => new OprfNetwork(100 * seed + networks++, check, terms);
      try {
        attack({ seed, check, refusal, network });
      } catch (error) {
        if (violations.length === 0) throw error;
      }
      return violations;
    };
  return Object.fromEntries(
    Object.entries({
      ...attacksOnServers,
      ...attacksOnClients,
      'no behaviour of servers defeats the choice among them': searchChoices,
    }).map(([name, attack]) => [name, runner(attack)]),
  );
}
