import type { Input } from '../../../protocol/wire/effects.js';
import { defineAdversary } from '../strategy/adversary.js';

/** The maximum number of inputs between two restarts of `amnesia`. */
const MAX_INPUTS_BETWEEN_RESTARTS = 20;
/**
 * The maximum number of restarts. Without it, Byzantine banks would trigger each other's restarts forever.
 */
const MAX_RESTARTS = 20;

/**
 * Restarts with its keys and records but without its write-ahead log, so it may contradict what it has
 * signed.
 */
export const amnesia = defineAdversary({
  name: 'amnesia',
  description: 'repeatedly restarts without its write-ahead log, and begins the epoch again',
  core: ({ bank, create, random }) => {
    let current = bank;
    let started: Input | null = null;
    let losses = 0;
    let left = 1 + random.int(MAX_INPUTS_BETWEEN_RESTARTS);
    return {
      step: (input) => {
        if (input.type === 'start') started = input;
        if (!started || started === input || losses === MAX_RESTARTS || --left > 0)
          return current.step(input);
        losses++;
        left = 1 + random.int(MAX_INPUTS_BETWEEN_RESTARTS);
        current = create({ chain: current.chain });
        return concatEffects(current.step(started), current.step(input));
      },
    };
  },
});
