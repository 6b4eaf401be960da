import { type ChainContext, type ChainState, leaderOf } from '../../../consortium/manifest/chain.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { Statement } from '../../../consortium/signing/statement.js';
import { concatBytes, equalBytes, uint64, utf8 } from '../../../crypto/encoding/bytes.js';
import { type Decoded, encode, fixed, struct } from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import type { DraftProposal } from './draft.js';

/** The verified VRF proofs of a view, with what derives from them. */
export interface VerifiedNewView {
  readonly view: number;
  readonly proof: Uint8Array;
  /**
   * The VRF proof from which the sketch key and the salts derive. It appears in no draft header, so seals do
   * not reveal it.
   */
  readonly saltProof: Uint8Array;
  /** The VRF output of `proof`, 64 bytes. */
  readonly output: Uint8Array;
  /** The key of the view's sketches and of the key ids in its drafts, 32 bytes. */
  readonly sketchKey: Uint8Array;
}

/** Returns the VRF input of a view's public proof. The label `open` is part of the format. */
export function seedVrfInput(
  manifest: Manifest,
  { seed }: Pick<ChainState, 'seed'>,
  view: number,
): Uint8Array {
  return concatBytes(utf8('open'), manifest.consortiumId, seed, uint64(view));
}

/**
 * Returns the VRF input of a view's second proof, which drafts carry outside their header. Somebody who has
 * only the seal therefore knows neither the sketch key nor the salts. The leader cannot choose the sketch
 * key, which derives from the unique output. It can vary the salts, which derive from the proof's bytes.
 */
export function saltVrfInput(
  manifest: Manifest,
  { seed }: Pick<ChainState, 'seed'>,
  view: number,
): Uint8Array {
  return concatBytes(utf8('salt'), manifest.consortiumId, seed, uint64(view));
}

/** Derives a view's sketch key from the VRF output on {@link saltVrfInput}. */
export function sketchKeyOf(manifest: Manifest, output: Uint8Array): Uint8Array {
  return hash('sketch-key', manifest.consortiumId, output);
}

/**
 * Verifies the public VRF proof of a view's leader. Returns its output, 64 bytes, or null if it is invalid.
 */
export function leaderOutputOf(
  { manifest, suite, chain }: ChainContext,
  view: number,
  proof: Uint8Array,
): Uint8Array | null {
  return suite.vrf.verify(
    manifest.banks[leaderOf(chain, view)]!.vrf,
    seedVrfInput(manifest, chain, view),
    proof,
  );
}

/** Verifies both VRF proofs of a view. Returns null if either is invalid. */
export function verifyViewProofs(
  context: ChainContext,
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

/** Verifies the two VRF proofs that a draft carries. Returns null if either is invalid. */
export function verifyDraftProofs(
  context: ChainContext,
  { header, saltProof }: DraftProposal,
): VerifiedNewView | null {
  return verifyViewProofs(context, header.slot.view, header.vrfProof, saltProof);
}

/** Whether a draft has the view and the VRF proofs of this new-view message. */
export function isMadeUnder(newView: VerifiedNewView, { header, saltProof }: DraftProposal): boolean {
  return (
    header.slot.view === newView.view &&
    equalBytes(header.vrfProof, newView.proof) &&
    equalBytes(saltProof, newView.saltProof)
  );
}

/** The signed fields of a new-view message. */
type NewViewBody = Decoded<typeof newViewBodyCodec>;

/** The codec of the body of a new-view statement. */
export const newViewBodyCodec = struct({
  seed: fixed(32, 'seed'),
  proof: fixed(80, 'proof'),
  saltProof: fixed(80, 'salt proof'),
});

/**
 * Returns the statement that a leader signs to start a view. It does not cover the justification (the
 * previous view's timeout certificate), which can be verified on its own.
 */
export function newViewStatement(
  message: NewViewBody & { readonly epoch: number; readonly view: number },
): Statement {
  const { epoch, view } = message;
  return { type: 'open', epoch, slot: { view, index: 0 }, body: encode(newViewBodyCodec, message) };
}
