/** The ways in which a Byzantine bank disturbs a recovery. It runs the honest commands, and alters the files that it sends. */

import { Dkg } from '../../../src/consortium/dkg/dkg.js';
import { dkgDealingCodec } from '../../../src/consortium/dkg/messages.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { positionDigest } from '../../../src/consortium/reconfiguration/recovery.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { fromHex, joinBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { identity } from '../../../src/crypto/keys/identity.js';
import type { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { lastSealOf } from '../../../src/node/setup/recovery.js';
import type { Delivery } from './recovery-attempt.js';

/** Returns the text that arrives, or null. One honest bank is the favoured receiver. */
type Sabotage = (delivery: Delivery, isFavoured: boolean) => string | null;

const withhold =
  (withheld: string): Sabotage =>
  ({ kind, text }) =>
    kind === withheld ? null : text;

const replace =
  (altered: string, members: object): Sabotage =>
  ({ kind, text }) =>
    kind === altered ? JSON.stringify({ ...JSON.parse(text), ...members }) : text;

const exceptForOne =
  (sabotage: Sabotage): Sabotage =>
  (delivery, isFavoured) =>
    isFavoured ? delivery.text : sabotage(delivery, isFavoured);

const inventSuccessor = replace('position', {
  voided: [{ successor: 'ab'.repeat(32), members: [], needed: 3 }],
});

/** Changes the last digit of a reveal's longest value: the dealing or, without an OPRF, another value that all verify. */
const damageReveal: Sabotage = ({ kind, text }) => {
  if (kind !== 'reveal') return text;
  const longest = text
    .match(/[\da-f]{64,}/g)!
    .sort((a, b) => a.length - b.length)
    .at(-1)!;
  return text.replace(longest, longest.slice(0, -1) + (longest.endsWith('0') ? '1' : '0'));
};

export const SABOTAGE = {
  'stale-position': exceptForOne(replace('position', { seal: null })),
  'two-positions': exceptForOne(inventSuccessor),
  'invented-successor': inventSuccessor,
  'no-position': withhold('position'),
  'no-keys': withhold('pub'),
  'no-reveal': withhold('reveal'),
  'no-signature': withhold('signature'),
  'damaged-reveal': damageReveal,
  /** See {@link dealBadly}. */
  'bad-dealing': ({ text }) => text,
  'no-confirmation': withhold('confirmation'),
  'selective-confirmation': exceptForOne(withhold('confirmation')),
  'false-confirmation': replace('confirmation', {
    signatures: [0, 1, 2, 3].map((bank) => ({ bank, signature: 'ab'.repeat(64) })),
  }),
  /** The bank prepares, and then starts its node under the old manifest. */
  'runs-on': ({ text }) => text,
} satisfies Record<string, Sabotage>;

export type SabotageName = keyof typeof SABOTAGE;

/** Signs an altered position again, as the Byzantine bank with this index can. */
export function signPosition(
  text: string,
  epoch: number,
  {
    manifest,
    suite,
    bank,
    secrets,
  }: { manifest: Manifest; suite: Suite; bank: number; secrets: BankSecrets },
): string {
  const position = JSON.parse(text);
  const { change, seal, voided } = position;
  const digest = positionDigest(manifest.consortiumId, epoch, change, {
    lastSeal: lastSealOf(seal, manifest, suite),
    voided: voided.map((each: { successor: string }) => ({
      ...each,
      bank,
      successor: fromHex(each.successor),
    })),
  });
  return JSON.stringify({ ...position, signature: toHex(secrets.sign(digest, suite.identity)) });
}

/** Makes a bank sign dealings with a wrong share for its neighbour. Returns a function that ends this. */
export function dealBadly(bank: string): () => void {
  const { deal } = Dkg.prototype;
  Dkg.prototype.deal = function (this: Dkg, dealer, contribution, secrets) {
    const signed = deal.call(this, dealer, contribution, secrets);
    if (!signed || this.plan.banks[dealer]!.id !== bank) return signed;
    const { padded, ...rest } = decode(dkgDealingCodec, signed.subarray(0, -64));
    const body = encode(dkgDealingCodec, { ...rest, padded: padded.with(dealer - 1, padded[dealer]!) });
    return joinBytes([body, secrets.sign(this.dealingDigest(dealer, body), identity)]);
  };
  return () => {
    Dkg.prototype.deal = deal;
  };
}
