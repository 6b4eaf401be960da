import { isDeepStrictEqual } from 'node:util';
import { onClients } from './on-clients.mjs';
import { onServers } from './on-servers.mjs';
import { libraryOf, World } from './world.mjs';

/**
 * Attacks on the servers and clients of tags in the sources that `load` imports, by the property that each tries to break.
 * Each takes a seed and returns what went wrong; what is thrown after something has is its consequence.
 */
export async function askingAttacks(load) {
  const lib = await libraryOf(load);
  const refusal = (action) => {
    try {
      action();
      return 'accepted';
    } catch (error) {
      if (lib.isConcordatError(error)) return error.code;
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
    const world = (terms = {}) => new World(lib, 100 * seed + worlds++, want, terms);
    try {
      attack({ lib, seed, want, refusal, world });
    } catch (error) {
      if (violations.length === 0) throw error;
    }
    return violations;
  };
  return Object.fromEntries(
    Object.entries({ ...onServers, ...onClients }).map(([name, attack]) => [name, runner(attack)]),
  );
}
