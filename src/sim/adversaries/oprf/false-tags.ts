import { toHex } from '../../../crypto/encoding/bytes.js';
import { blindEvaluate } from '../../../crypto/oprf/proof.js';
import { decodeScalar } from '../../../crypto/oprf/ristretto.js';
import { witnessOf } from '../../../crypto/oprf/voprf.js';
import { OPRF_ELEMENT_LENGTH } from '../../../data/oprf/wire-record.js';
import { defineAdversary } from '../strategy/adversary.js';
import { alterAnswers } from './bad-server.js';
import { honestServers, signRequest } from './requests.js';

/** The key that `old-key` uses under a genesis manifest, where there is no previous key. */
const FOREIGN_KEY = 7n;

const withOldShare = alterAnswers((answer, blinded, { group, former }) => ({
  ...answer,
  ...blindEvaluate(group, former ? decodeScalar(former.share) : FOREIGN_KEY, blinded),
}));

/** Keeps using its key share and its OPRF elements from the previous manifest. */
export const oldKey = defineAdversary({
  name: 'old-key',
  description:
    'private profile: answers with its previous key share, requests under the previous key, and uses OPRF outputs of that key',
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

/** The fraction of keys that get a made-up OPRF element. */
const FALSE_KEYS = 0.15;
/** The fraction of records that get a made-up OPRF element. */
const FALSE_RECORDS = 0.4;

/**
 * Makes up OPRF elements, which no bank can verify alone. Such a record must count as just another Byzantine
 * version.
 */
export const falseOprfElement = defineAdversary({
  name: 'false-oprf-element',
  description:
    'private profile: commits to true records with made-up OPRF elements shared with its accomplices, and corrupts the elements it sends',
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
