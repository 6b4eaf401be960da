import type { OprfRequest } from '../../../protocol/oprf/messages.js';
import type { OprfAttackContext, OprfSend } from '../strategy/tag-attack.js';

/** The banks that do not lie. */
export const honestServers = ({ manifest, shares }: OprfAttackContext): number[] =>
  [...manifest.banks.keys()].filter((bank) => !shares.has(bank));

/** Above those of a liar's own client. */
const FIRST_SEQUENCE = 2 ** 20;

/** A request under the liar's signature: a sound one for one random element, but for what is given. */
export function signRequest(to: number, context: OprfAttackContext, given: Partial<OprfRequest>): OprfSend {
  const { index, periodEnd, manifest, memory, group, random, sign } = context;
  const sequence = ((memory.get('sequence') as number | undefined) ?? FIRST_SEQUENCE) + 1;
  memory.set('sequence', sequence);
  const blinded = given.blinded ?? group.fromUniform(random.bytes(64));
  const { version } = manifest.oprf!;
  return {
    to,
    bytes: sign({
      type: 'request',
      client: index,
      server: to,
      periodEnd,
      version,
      sequence,
      blinded,
      ...given,
    }),
  };
}
