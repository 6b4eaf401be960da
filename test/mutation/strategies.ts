import type { Adversary } from '../../src/sim/adversaries/adversary.js';
import { accusationStrategies } from './strategies/accusations.js';
import { acknowledgementStrategies } from './strategies/acknowledgements.js';
import { certificateStrategies } from './strategies/certificates.js';
import { commitmentStrategies } from './strategies/commitments.js';
import { dispersalStrategies } from './strategies/dispersal.js';
import { finalizationStrategies } from './strategies/finalization.js';
import { leaderStrategies } from './strategies/leaders.js';
import { timeoutStrategies } from './strategies/timeouts.js';
import { voteStrategies } from './strategies/votes.js';

/** Creates the Byzantine strategies that pay off only against mutated code, by name. Some keep state from run to run. */
export const createStrategies = (): Readonly<Record<string, Adversary>> => ({
  ...certificateStrategies(),
  ...commitmentStrategies(),
  ...leaderStrategies(),
  ...dispersalStrategies(),
  ...finalizationStrategies(),
  ...accusationStrategies(),
  ...acknowledgementStrategies(),
  ...timeoutStrategies(),
  ...voteStrategies(),
});
