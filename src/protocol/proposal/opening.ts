import { equalBytes } from '../../crypto/encoding/bytes.js';
import { type ChainState, leaderOf } from '../config/chain.js';
import type { Manifest } from '../config/manifest.js';
import type { Suite } from '../signing/suite.js';
import { saltVrfInput, seedVrfInput, sketchKeyOf } from './commitment.js';
import type { DraftProposal } from './draft.js';

/** The Open of a view, checked. */
export interface VerifiedNewView {
  readonly view: number;
  readonly proof: Uint8Array;
  /** The proof that no header shows. */
  readonly saltProof: Uint8Array;
  /** VRF output of `proof`, 64 bytes. */
  readonly output: Uint8Array;
  /** Key of the view's sketches and of its drafts' key ids, 32 bytes. */
  readonly sketchKey: Uint8Array;
}

/** What a proof of an epoch's seed is checked with. */
interface ChainPosition {
  readonly manifest: Manifest;
  readonly suite: Suite;
  readonly chain: ChainState;
}

/** VRF output (64 bytes) of the proof that stands in headers; null when it does not hold. */
export function leaderOutputOf(
  { manifest, suite, chain }: ChainPosition,
  view: number,
  proof: Uint8Array,
): Uint8Array | null {
  return suite.vrf.verify(
    manifest.banks[leaderOf(chain, view)]!.vrf,
    seedVrfInput(manifest, chain, view),
    proof,
  );
}

/** Checks both VRF proofs of an Open, or of a draft that was made under it. */
export function verifyViewProofs(
  context: ChainPosition,
  view: number,
  proof: Uint8Array,
  saltProof: Uint8Array,
): VerifiedNewView | null {
  const { manifest, suite, chain } = context;
  const output = leaderOutputOf(context, view, proof);
  const { vrf } = manifest.banks[leaderOf(chain, view)]!;
  const secret = output && suite.vrf.verify(vrf, saltVrfInput(manifest, chain, view), saltProof);
  if (!secret) return null;
  return { view, proof, saltProof, output, sketchKey: sketchKeyOf(manifest, secret) };
}

/** The Open that a draft names; null when a proof does not hold. */
export function verifyDraftProofs(
  context: ChainPosition,
  { header, saltProof }: DraftProposal,
): VerifiedNewView | null {
  return verifyViewProofs(context, header.slot.view, header.vrfProof, saltProof);
}

/** Whether a draft is made under this Open. */
export function isMadeUnder(opened: VerifiedNewView, { header, saltProof }: DraftProposal): boolean {
  return (
    header.slot.view === opened.view &&
    equalBytes(header.vrfProof, opened.proof) &&
    equalBytes(saltProof, opened.saltProof)
  );
}
