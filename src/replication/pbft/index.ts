import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Authenticator } from '../engine/authenticator.js';
import { type EngineError, type EngineFactory, MAX_MESSAGE } from '../engine/engine.js';
import { PbftContext } from './context.js';
import { MAX_WINDOW, maxNewViewBytes } from './messages.js';
import { PbftEngine } from './pbft.js';
import { PBFT_DEFAULTS, type PbftSettings } from './settings.js';
import { MAX_REPLICAS, PbftCommittee } from './statements.js';

/** What {@link pbft} takes. */
export interface PbftOptions extends Partial<PbftSettings> {
  /** Signs for this replica and checks all. Its purpose must be that of this one log: two logs under one look like equivocation. */
  readonly authenticator: Authenticator;
}

/**
 * PBFT (Castro and Liskov, 1999) with signatures: 3f + 1 replicas bear f that lie. An entry takes three message delays and
 * 2n(n − 1) messages. The order holds whatever the network does; progress needs messages to arrive in time at last.
 * @throws `EngineError` `ENGINE_OPTION` for a setting that no replica can run with; from `create` also for a `window` that holds no
 * checkpoint, or with which a new view of so many replicas might not fit into a message
 */
export function pbft(options: PbftOptions): EngineFactory {
  const { authenticator, ...given } = { ...options };
  const settings = { ...PBFT_DEFAULTS, ...given };
  if (typeof authenticator?.sign !== 'function' || typeof authenticator.verify !== 'function')
    refuse('authenticator');
  for (const [name, value] of Object.entries(settings))
    if (
      !Object.hasOwn(PBFT_DEFAULTS, name) ||
      !Number.isSafeInteger(value) ||
      value < (name === 'kept' ? 0 : 1)
    )
      refuse(name);
  if (settings.window > MAX_WINDOW) refuse('window');
  return {
    name: 'pbft',
    create({ index, replicas, log, applied, interval = 1, accept, random }) {
      if (!Number.isInteger(replicas) || replicas < 1 || replicas > MAX_REPLICAS) refuse('replicas');
      if (!Number.isInteger(index) || index < 0 || index >= replicas) refuse('index');
      if (!Number.isSafeInteger(applied) || applied < 0) refuse('applied');
      const committee = new PbftCommittee(index, replicas, authenticator);
      if (settings.window < interval || maxNewViewBytes(committee.quorum, settings.window) > MAX_MESSAGE)
        refuse('window');
      return new PbftEngine(new PbftContext({ accept, random }, settings, committee, log), applied);
    },
  };
}

function refuse(option: string): never {
  throw new ConcordatError<EngineError>(
    { code: 'ENGINE_OPTION', option },
    `pbft cannot run with this "${option}"`,
  );
}
