import { newViewStatement } from '../../../protocol/wire/requests.js';
import { type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { flipBit } from '../strategy/forgery.js';

/** The order of the prime-order subgroup of edwards25519. */
const EDWARDS_ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

/**
 * Adds the group order to the proof's little-endian scalar s. A verifier that accepts an unreduced s would
 * see a second proof of the same output.
 */
function unreduced(proof: Uint8Array): Uint8Array {
  const forged = proof.slice();
  let s = 0n;
  for (let i = 79; i >= 48; i--) s = (s << 8n) | BigInt(proof[i]!);
  for (let i = 48, rest = s + EDWARDS_ORDER; i < 80; i++, rest >>= 8n) forged[i] = Number(rest & 255n);
  return forged;
}

/** Returns an invalid VRF proof: corrupted, unreduced, valid for another input, or random. */
function forgeVrfProof(proof: Uint8Array, { random, suite, secrets }: AttackContext): Uint8Array {
  const forge = random.pick([
    () => flipBit(proof),
    () => unreduced(proof),
    () => suite.vrf.prove(secrets.vrf, random.bytes(32)),
    () => random.bytes(proof.length),
  ]);
  return forge();
}

export const forgeVrf = defineAdversary({
  name: 'forge-vrf',
  description: 'sends correctly signed new-view messages with forged VRF proofs',
  attack: (outgoing, context) =>
    rewriteMessages(outgoing, context, (message) => {
      if (message.type !== 'new-view') return message;
      const which = context.random.chance(0.5) ? 'proof' : 'saltProof';
      // All receivers get the same forgery. Two versions would be equivocation, which is a different attack.
      const proofs = remember(context, `new-view ${message.epoch}.${message.view}`, () => ({
        proof: message.proof,
        saltProof: message.saltProof,
        [which]: forgeVrfProof(message[which], context),
      }));
      const newView = { ...message, ...proofs };
      return { ...newView, signature: context.sign(newViewStatement(newView)) };
    }),
});
