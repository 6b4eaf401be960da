import { maxFaults } from '../../../../src/consortium/manifest/quorum.js';
import { type Bls, ProvenKey } from '../../../../src/crypto/bls/bls.js';
import { concatBytes, equalBytes, uint64 } from '../../../../src/crypto/encoding/bytes.js';
import type { Authenticator } from '../../../../src/extensions/replication/core/engine/authenticator.js';
import type { LinearKeys } from '../../../../src/extensions/replication/core/linear/context.js';
import { simulatedAuthenticators } from '../authenticators.js';

const publicKeys: ProvenKey[] = [];
const known = new Map<string, LinearKeys>();

/** Returns a simulated signature with the length of a BLS signature. */
export const simulatedVote = (authenticator: Authenticator, digest: Uint8Array): Uint8Array =>
  sum([authenticator.sign(digest)]);

/**
 * Returns keys under which {@link simulatedVote} verifies. An aggregate is the bytewise sum of its parts, and
 * the backend has only the methods that the engine calls. They prove nothing outside a simulation.
 */
export function simulatedKeys(replicas: number, manifestNumber = 0): LinearKeys {
  const name = `${replicas}/${manifestNumber}`;
  if (known.has(name)) return known.get(name)!;
  while (publicKeys.length < replicas)
    publicKeys.push(ProvenKey.ofSecret(concatBytes(new Uint8Array(24), uint64(publicKeys.length + 1))));
  const signers = simulatedAuthenticators(replicas, manifestNumber);
  const aggregateVerify: Bls['aggregateVerify'] = (keys, messages, signature) =>
    equalBytes(signature, sum(keys.map((key, i) => signers[publicKeys.indexOf(key)]!.sign(messages[i]!))));
  const bls: Partial<Bls> = {
    aggregate: sum,
    aggregateVerify,
    verify: (key, message, signature) => aggregateVerify([key], [message], signature),
    fastAggregateVerify: (keys, message, signature) =>
      aggregateVerify(
        keys,
        keys.map(() => message),
        signature,
      ),
  };
  const manifest = {
    consortiumId: new Uint8Array(32),
    faults: maxFaults(replicas),
    keys: publicKeys.slice(0, replicas),
  };
  known.set(name, { manifest, bls: bls as Bls });
  return known.get(name)!;
}

function sum(parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(96);
  for (const part of parts) for (let i = 0; i < part.length; i++) all[i]! += part[i]!;
  return all;
}
