import type { OprfRequest } from '../../../protocol/bank/oprf/messages.js';
import type { OprfAttackContext, OprfSend } from '../adversary.js';
import { count } from './attack-steps.js';

/** Returns the indices of the honest banks. */
export const honestServers = ({ manifest, shares }: OprfAttackContext): number[] =>
  [...manifest.banks.keys()].filter((bank) => !shares.has(bank));

/** The first sequence number of forged requests, above those of the bank's own client. */
const FIRST_SEQUENCE = 2 ** 20;

/** Signs a request for one random element. It is valid unless `given` overrides some of its fields. */
export function signRequest(to: number, context: OprfAttackContext, given: Partial<OprfRequest>): OprfSend {
  const { index, manifest, group, random, sign } = context;
  const sequence = FIRST_SEQUENCE + 1 + count(context, 'sequence');
  const blinded = given.blinded ?? group.fromUniform(random.bytes(64));
  const { version } = manifest.oprf!;
  return {
    to,
    bytes: sign({ type: 'request', client: index, server: to, version, sequence, blinded, ...given }),
  };
}
