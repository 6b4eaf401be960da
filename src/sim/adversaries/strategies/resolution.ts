/**
 * Strategies against the reconcile function and the certificate of its output. They need a manifest that
 * names one.
 */

import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { checkValue } from '../../../data/schema/value.js';
import { refusalOf } from '../../../errors/error.js';
import { type ResolutionClaim, resolutionStatement } from '../../../protocol/model/seal/resolution.js';
import { type AttackContext, defineAdversary } from '../adversary.js';
import { flipBit, honestBanks, rewriteMessages } from '../toolkit/attack-steps.js';

/**
 * Returns a function that signs any claim as a resolution of the result that the attacker's bank has computed
 * last.
 */
function signerOf({ input, memory, sign }: AttackContext) {
  if (input.type === 'reconciled') memory.set('root', input.outcome.root);
  const root = (memory.get('root') as Uint8Array | undefined) ?? new Uint8Array(32);
  return (epoch: number, claim: ResolutionClaim) => ({
    claim,
    signature: sign(resolutionStatement(epoch, root, claim)),
  });
}

export const withholdResolution = defineAdversary({
  name: 'withhold-resolution',
  description:
    'with a reconcile function: votes for its output at one bank only, serves none, and strips certificates',
  attack: (outgoing, context) =>
    rewriteMessages(outgoing, context, (message, to) => {
      if (message.type === 'resolution-vote') return to === honestBanks(context)[0] ? message : null;
      if (message.type !== 'seal') return message.type === 'resolution-output' ? null : message;
      const { resolution: _, ...seal } = message.seal;
      return { ...message, seal };
    }),
});

export const doubleSignResolution = defineAdversary({
  name: 'double-sign-resolution',
  description:
    'with a reconcile function: signs two outputs, and sends each half of the banks another one first',
  attack(outgoing, context) {
    const sign = signerOf(context);
    return outgoing.flatMap((send) => {
      const message = context.decode(send.bytes);
      if (message.type !== 'resolution-vote' || !message.vote) return [send];
      const { claim } = message.vote;
      const vote = sign(message.epoch, { ...claim, root: flipBit(claim.root) });
      const other = { ...send, bytes: context.encode({ ...message, vote }) };
      return send.to % 2 === 0 ? [send, other] : [other, send];
    });
  },
});

/** The output for which all accomplices of `forge-resolution` vote. */
const FORGED_OUTPUT = new Uint8Array(33);

export const forgeResolution = defineAdversary({
  name: 'forge-resolution',
  description:
    'with a reconcile function: votes for an invented output, serves it, and attaches a false certificate to seals',
  attack(outgoing, context) {
    const sign = signerOf(context);
    const claim = { root: new Uint8Array(32), digest: hash('resolution', FORGED_OUTPUT), unresolved: 0 };
    return rewriteMessages(outgoing, context, (message) => {
      if (message.type === 'resolution-vote') return { ...message, vote: sign(message.epoch, claim) };
      if (message.type === 'resolution-output') return { ...message, output: FORGED_OUTPUT };
      if (message.type !== 'seal' || !message.seal.resolution) return message;
      const { header, resolution } = message.seal;
      return {
        ...message,
        seal: { ...message.seal, resolution: { ...resolution, ...sign(header.epoch, claim) } },
      };
    });
  },
});

/**
 * Zero is the value on which a function most often throws or loops: as a divisor, a step or the argument of a
 * logarithm.
 */
export const poisonRecord = defineAdversary({
  name: 'poison-record',
  description: 'with a reconcile function: claims zero for every number of the records on which banks differ',
  records(dataset, { datasets = [] }) {
    const { fields, keyIndexes } = dataset.schema;
    const mayBeZero = fields.map(
      (field, f) => !keyIndexes.includes(f) && !refusalOf(() => checkValue(field, 0n)),
    );
    const contested = dataset.entries.filter(({ keyDigest, digest }) =>
      datasets.some((other) => !equalBytes(other.get(keyDigest)?.digest ?? digest, digest)),
    );
    const poisoned = (datasets.length > 0 ? contested : dataset.entries).map(({ values }) =>
      values.map((value, f) => (mayBeZero[f] ? 0n : value)),
    );
    return dataset.update({ records: poisoned });
  },
});
