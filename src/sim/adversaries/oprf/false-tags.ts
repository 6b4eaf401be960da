import { toHex } from '../../../crypto/encoding/bytes.js';
import { blindEvaluate } from '../../../crypto/oprf/proof.js';
import { decodeScalar } from '../../../crypto/oprf/ristretto.js';
import { witnessOf } from '../../../crypto/oprf/voprf.js';
import { OPRF_ELEMENT_LENGTH } from '../../../data/oprf/wire-record.js';
import { defineAdversary } from '../strategy/adversary.js';
import { alterAnswers } from './bad-server.js';
import { honestServers, signRequest } from './requests.js';

/** Under a founding manifest, where there was no key before: that of some other consortium. */
const FOREIGN_KEY = 7n;

const withOldShare = alterAnswers((answer, blinded, { group, former }) => ({
  ...answer,
  ...blindEvaluate(group, former ? decodeScalar(former.share) : FOREIGN_KEY, blinded),
}));

/** Has erased nothing. */
export const oldKey = defineAdversary({
  name: 'old-key',
  description:
    'with tags: serves with its former share, asks under the former key, and brings tags of that key',
  oprf: (outgoing, context) => {
    if (!context.isFirstStep) return withOldShare(outgoing, context);
    const { dataset: book, former, group, manifest, random, forgeElement: pretend } = context;
    for (const entry of book.entries.filter(() => random.chance(0.5)))
      for (const digest of [entry.keyDigest, entry.digest]) {
        const element = former ? former.cache.get(digest) : witnessOf(group, FOREIGN_KEY, digest);
        if (element) pretend(digest, element);
      }
    const version = manifest.oprf!.version - 1;
    return [...honestServers(context).map((to) => signRequest(to, context, { version })), ...outgoing];
  },
});

/** Shares of a liar's keys and of its records that have a made-up witness. */
const [FALSE_KEYS, FALSE_RECORDS] = [0.15, 0.4];

/** Nobody can check a witness alone: what is made up must be one more version of liars, and no more. */
export const falseOprfElement = defineAdversary({
  name: 'false-oprf-element',
  description:
    'with tags: its likes commit to true records under the same made-up witnesses, and spoil those that they hand out',
  oprf: (outgoing, { isFirstStep: begins, dataset: book, sharedRandom: common, forgeElement: pretend }) => {
    const makeUp = (digest: Uint8Array, share: number): void => {
      const choice = common.fork(toHex(digest));
      if (choice.chance(share)) pretend(digest, choice.bytes(OPRF_ELEMENT_LENGTH));
    };
    for (const { keyDigest, digest } of begins ? book.entries : []) {
      makeUp(keyDigest, FALSE_KEYS);
      makeUp(digest, FALSE_RECORDS);
    }
    return outgoing;
  },
  attack: (outgoing, { manifest, decode, encode, random }) =>
    outgoing.map((send) => {
      const message = manifest.oprf && decode(send.bytes);
      if (message?.type !== 'records') return send;
      const records = message.records.map(({ id, record }) => {
        const at = record.length - 1 - random.int(2 * OPRF_ELEMENT_LENGTH);
        return { id, record: record.map((byte, i) => (i === at ? byte ^ 1 : byte)) };
      });
      return { ...send, bytes: encode({ ...message, records }) };
    }),
});
