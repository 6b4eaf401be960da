import { ConcordatError } from '../../crypto/encoding/error.js';
import type { EngineError, EngineFactory } from '../engine/engine.js';
import { RaftEngine, type RaftSettings } from './raft.js';

/** Times for a wide-area network, and as much under way as one message of a megabyte a follower is worth. */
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
 * Raft: for replicas that crash, and do not lie. A majority has to run; 2f + 1 replicas bear f that do not.
 * @throws `EngineError` `ENGINE_OPTION` for a setting that no replica can run with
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
  // With one entry more it has to fit into what links take.
  if (all.message > 1 << 21) refuse('message');
  if (!(all.kept >= 0)) refuse('kept');
  return { name: 'raft', create: (options) => new RaftEngine(options, all) };
}
