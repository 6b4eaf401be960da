import { equalBytes, equalOrAbsent } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type ChainState, leaderOf } from '../consortium/chain.js';
import { inheritedKeyDigest, takesHeadStart } from '../consortium/head-start.js';
import type { Manifest } from '../consortium/manifest.js';
import type { Suite } from '../statements/suite.js';
import { openInput, saltInput, sketchKeyOf } from './commitment.js';
import type { Draft, DraftHeader } from './draft.js';

/** The Open of a view, checked. */
export interface Opened {
  readonly view: number;
  readonly proof: Uint8Array;
  /** The proof that no header shows. */
  readonly saltProof: Uint8Array;
  /** VRF output of `proof`, 64 bytes. */
  readonly output: Uint8Array;
  /** Key of the view's sketches and of its drafts' key ids, 32 bytes. */
  readonly key: Uint8Array;
  /** Whether that key is the one that the epoch before left, and not the salt proof's. */
  readonly inherited: boolean;
  /** The key that a draft of this view leaves to the next epoch, 32 bytes. It does not follow from `key`. */
  readonly nextKey: Uint8Array;
}

/** What a sketch is made under. */
export type ViewKey = Pick<Opened, 'view' | 'key' | 'inherited'>;

/** The Open of a view with what its leader said of its own records. */
export interface OpenedView extends Opened {
  /** `bookDigest` of them. */
  readonly book: Uint8Array;
}

/** What a proof of an epoch's seed is checked with. */
interface Chained {
  readonly manifest: Manifest;
  readonly suite: Suite;
  readonly chain: ChainState;
}

/** VRF output (64 bytes) of the proof that stands in headers; null when it does not hold. */
export function openingOutput(
  { manifest, suite, chain }: Chained,
  view: number,
  proof: Uint8Array,
): Uint8Array | null {
  return suite.vrf.verify(
    manifest.banks[leaderOf(chain, view)]!.vrf,
    openInput(manifest, chain, view),
    proof,
  );
}

/** Whether a view may use this key in place of one of its own. */
export function mayInherit(
  { manifest, chain }: Omit<Chained, 'suite'>,
  view: number,
  key: Uint8Array,
): boolean {
  const left = chain.headStart.key;
  return view === 0 && takesHeadStart(manifest) && left !== null && equalBytes(inheritedKeyDigest(key), left);
}

/** Checks both VRF proofs of an Open, or of a draft that was made under it, and the key that it inherits, if any. */
export function openedBy(
  context: Chained,
  view: number,
  proof: Uint8Array,
  saltProof: Uint8Array,
  inheritedKey: Uint8Array | null = null,
): Opened | null {
  if (inheritedKey && !mayInherit(context, view, inheritedKey)) return null;
  const { manifest, suite, chain } = context;
  const output = openingOutput(context, view, proof);
  const { vrf } = manifest.banks[leaderOf(chain, view)]!;
  const secret = output && suite.vrf.verify(vrf, saltInput(manifest, chain, view), saltProof);
  if (!secret) return null;
  const key = inheritedKey ?? sketchKeyOf(manifest, secret);
  const nextKey = hash('next-key', manifest.consortiumId, secret);
  return { view, proof, saltProof, output, key, inherited: inheritedKey !== null, nextKey };
}

/** The Open that a draft names; null when a proof does not hold. */
export function openedFor(context: Chained, { header, saltProof, inheritedKey }: Draft): Opened | null {
  return openedBy(context, header.slot.view, header.opening, saltProof, inheritedKey);
}

/** What the header of a draft says of the keys of its view. */
export function keysInHeader({
  key,
  inherited,
  nextKey,
}: Opened): Pick<DraftHeader, 'inherited' | 'nextKey'> {
  return { inherited: inherited ? inheritedKeyDigest(key) : null, nextKey: inheritedKeyDigest(nextKey) };
}

/** Whether a draft is made under this Open, and names the key that it leaves rightly. */
export function isMadeUnder(opened: Opened, { header, saltProof }: Draft): boolean {
  const { inherited, nextKey } = keysInHeader(opened);
  return (
    header.slot.view === opened.view &&
    equalBytes(header.opening, opened.proof) &&
    equalBytes(saltProof, opened.saltProof) &&
    equalOrAbsent(header.inherited, inherited) &&
    equalBytes(header.nextKey, nextKey)
  );
}
