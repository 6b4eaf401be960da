import { ConcordatError } from '../../crypto/encoding/error.js';
import { expectTolerance } from '../../protocol/config/quorum.js';
import type { EngineError, EngineFactory } from '../engine/engine.js';
import { MAX_PAYLOADS } from './block.js';
import { LinearContext, type LinearKeys, type LinearSettings, votersOf } from './context.js';
import { LinearEngine } from './linear.js';

/** The options of {@link linear}. */
export interface LinearOptions extends LinearKeys, Partial<LinearSettings> {
  /**
   * Returns this replica's 96-byte BLS signature over a 32-byte digest, such as `(digest) =>
   * bls.sign(secretKey, digest)`.
   */
  readonly sign: (digest: Uint8Array) => Uint8Array;
}

/**
 * Creates the linear engine, which tolerates f Byzantine replicas out of 3f + 1. A block of payloads takes
 * 5(n − 1) messages, and its certificate is one aggregate BLS signature. Safety holds under any network;
 * liveness needs partial synchrony. A consortium must run only one log with this engine, because votes from
 * two would look like equivocation.
 * @throws `EngineError` `ENGINE_OPTION` for an invalid setting, `QuorumError` unless n ≥ 3f + 1
 */
export function linear(options: LinearOptions): EngineFactory {
  const {
    manifest,
    bls,
    sign,
    timeout = 5000,
    heartbeat = 1000,
    votes = 'leader',
    payloads = 32,
    gather = 10,
    kept = 1 << 20,
  } = options;
  const settings = { timeout, heartbeat, votes, payloads, gather, kept };
  for (const name of ['timeout', 'heartbeat', 'payloads'] as const)
    expectOption(name, Number.isSafeInteger(settings[name]) && settings[name] >= 1);
  expectOption('heartbeat', heartbeat < timeout);
  expectOption('payloads', payloads <= MAX_PAYLOADS);
  expectOption('votes', votes === 'leader' || votes === 'all');
  expectOption('gather', gather >= 0 && gather < timeout);
  expectOption('kept', kept >= 0);
  expectOption('sign', typeof sign === 'function');
  expectTolerance(manifest.keys.length, manifest.faults);
  const voters = votersOf(manifest);
  return {
    name: 'linear',
    create: (replica) => {
      const key = voters.keys[replica.index];
      expectOption('replicas', replica.replicas === voters.size);
      expectOption('index', key !== undefined);
      // With the wrong key the replica would run, but none of its votes would count.
      expectOption('sign', bls.verify(key!, voters.consortiumId, sign(voters.consortiumId)));
      return new LinearEngine(new LinearContext(replica.index, voters, bls, sign, settings), replica);
    },
  };
}

function expectOption(option: string, holds: boolean): void {
  if (!holds)
    throw new ConcordatError<EngineError>(
      { code: 'ENGINE_OPTION', option },
      `linear cannot run with this "${option}"`,
    );
}
