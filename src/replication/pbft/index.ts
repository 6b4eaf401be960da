import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Authenticator } from '../engine/authenticator.js';
import { type EngineError, type EngineFactory, MAX_MESSAGE } from '../engine/engine.js';
import { PbftContext } from './context.js';
import { MAX_WINDOW, maxNewViewBytes } from './messages.js';
import { PbftEngine } from './pbft.js';
import { PBFT_DEFAULTS, type PbftSettings } from './settings.js';
import { MAX_REPLICAS, PbftCommittee } from './statements.js';

/** The options of {@link pbft}. */
export interface PbftOptions extends Partial<PbftSettings> {
  /**
   * Signs for this replica and verifies all. Its purpose must be unique to this log, because two logs under
   * one purpose look like equivocation.
   */
  readonly authenticator: Authenticator;
}

/**
 * Creates a PBFT engine (Castro and Liskov, 1999) with signatures, which tolerates f Byzantine replicas out
 * of 3f + 1. An entry takes three message delays and 2n(n − 1) messages. Safety holds under any network;
 * liveness needs partial synchrony.
 * @throws `EngineError` `ENGINE_OPTION` for an invalid setting. `create` also throws it if `window` is
 * shorter than the checkpoint interval, or so long that a new-view message might exceed the message limit.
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
