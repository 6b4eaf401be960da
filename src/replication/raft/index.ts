import { ConcordatError } from '../../crypto/encoding/error.js';
import type { EngineError, EngineFactory } from '../engine/engine.js';
import { RaftEngine, type RaftSettings } from './raft.js';

/** The default settings. The timeouts suit a wide-area network. */
const DEFAULTS: RaftSettings = {
  election: 5000,
  heartbeat: 2000,
  preVote: true,
  checkQuorum: true,
  inflight: 256,
  message: 1 << 20,
  uncommitted: 256,
  kept: 1 << 20,
};

/**
 * Creates a Raft engine, which tolerates f crashed replicas out of 2f + 1, but no Byzantine ones.
 * @throws `EngineError` `ENGINE_OPTION` for an invalid setting
 */
export function raft(settings: Partial<RaftSettings> = {}): EngineFactory {
  const all = { ...DEFAULTS, ...settings };
  const refuse = (option: string): never => {
    throw new ConcordatError<EngineError>(
      { code: 'ENGINE_OPTION', option },
      `raft cannot run with this "${option}"`,
    );
  };
  for (const name of ['election', 'heartbeat', 'inflight', 'message', 'uncommitted'] as const)
    if (!Number.isSafeInteger(all[name]) || all[name] < 1) refuse(name);
  if (all.heartbeat >= all.election) refuse('heartbeat');
  // A message may exceed this by one entry, and must still fit the links' limit.
  if (all.message > 1 << 21) refuse('message');
  if (!(all.kept >= 0)) refuse('kept');
  return { name: 'raft', create: (options) => new RaftEngine(options, all) };
}
