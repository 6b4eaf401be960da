/** Tells a host what a bank has of an epoch that it reports as sealed. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { notComparedIn } from '../model/outcome/not-compared.js';
import { resultRootOf } from '../model/seal/seal.js';
import type { SealedOutput } from './effects.js';

/**
 * Classifies a result: `complete` if the bank has the sealed rows, `seal-only` if it did not compute them,
 * `differs` if it computed another result.
 */
export const resultState = ({ outcome, seal }: SealedOutput) =>
  outcome === null ? 'seal-only' : equalBytes(outcome.root, resultRootOf(seal)) ? 'complete' : 'differs';

/**
 * Returns what a sealed epoch did not compare. An outcome that differs from the seal says nothing about it.
 */
export const notComparedOf = (manifest: Manifest, sealed: SealedOutput) =>
  notComparedIn(manifest, sealed.seal, resultState(sealed) === 'complete' ? sealed.outcome : null);
