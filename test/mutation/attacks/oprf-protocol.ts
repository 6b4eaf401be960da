import { isDeepStrictEqual } from 'node:util';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { onClients } from './oprf-clients.js';
import { onServers } from './oprf-servers.js';
import { World } from './oprf-network.js';

/**
 * Attacks on the servers and clients of tags, by the property that each tries to break.
 * Each takes a seed and returns what went wrong; what is thrown after something has is its consequence.
 */
export function askingAttacks() {
  const refusal = (action) => {
    try {
      action();
      return 'accepted';
    } catch (error) {
      if (isConcordatError(error)) return error.code;
      throw error;
    }
  };
  const runner = (attack) => (seed) => {
    const violations = [];
    const want = (got, wanted, what) => {
      if (!isDeepStrictEqual(got, wanted))
        violations.push(`${what}: ${JSON.stringify(got)}, not ${JSON.stringify(wanted)}`);
    };
    let worlds = 0;
    const world = (terms = {}) => new World(100 * seed + worlds++, want, terms);
    try {
      attack({ seed, want, refusal, world });
    } catch (error) {
      if (violations.length === 0) throw error;
    }
    return violations;
  };
  return Object.fromEntries(
    Object.entries({ ...onServers, ...onClients }).map(([name, attack]) => [name, runner(attack)]),
  );
}
