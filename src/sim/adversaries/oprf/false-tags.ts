import { toHex } from '../../../crypto/encoding/bytes.js';
import { blindEvaluate } from '../../../crypto/oprf/proof.js';
import { decodeScalar } from '../../../crypto/oprf/ristretto.js';
import { witnessOf } from '../../../crypto/oprf/voprf.js';
import { OPRF_ELEMENT_LENGTH } from '../../../data/oprf/wire-record.js';
import { defineAdversary } from '../strategy/adversary.js';
import { answering } from './bad-server.js';
import { honestServers, requestTo } from './requests.js';

/** Under a founding manifest, where there was no key before: that of some other consortium. */
const FOREIGN_KEY = 7n;

const withOldShare = answering((answer, blinded, { group, former }) => ({
  ...answer,
  ...blindEvaluate(group, former ? decodeScalar(former.share) : FOREIGN_KEY, blinded),
}));

/** Has erased nothing. */
export const oldKey = defineAdversary({
  name: 'old-key',
  description:
    'with tags: serves with its former share, asks under the former key, and brings tags of that key',
  tags: (outgoing, context) => {
    if (!context.begins) return withOldShare(outgoing, context);
    const { book, former, group, manifest, random, pretend } = context;
    for (const entry of book.entries.filter(() => random.chance(0.5)))
      for (const digest of [entry.keyDigest, entry.digest]) {
        const witness = former ? former.cache.get(digest) : witnessOf(group, FOREIGN_KEY, digest);
        if (witness) pretend(digest, witness);
      }
    const version = manifest.guessing!.version - 1;
    return [...honestServers(context).map((to) => requestTo(to, context, { version })), ...outgoing];
  },
});

/** Shares of a liar's keys and of its records that have a made-up witness. */
const [FALSE_KEYS, FALSE_RECORDS] = [0.15, 0.4];

/** Nobody can check a witness alone: what is made up must be one more version of liars, and no more. */
export const falseWitness = defineAdversary({
  name: 'false-witness',
  description:
    'with tags: its likes commit to true records under the same made-up witnesses, and spoil those that they hand out',
  tags: (outgoing, { begins, book, common, pretend }) => {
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
      const message = manifest.guessing && decode(send.bytes);
      if (message?.type !== 'records') return send;
      const records = message.records.map(({ id, record }) => {
        const at = record.length - 1 - random.int(2 * OPRF_ELEMENT_LENGTH);
        return { id, record: record.map((byte, i) => (i === at ? byte ^ 1 : byte)) };
      });
      return { ...send, bytes: encode({ ...message, records }) };
    }),
});
