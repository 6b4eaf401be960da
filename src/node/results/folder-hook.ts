import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Steps } from '../../data/steps.js';
import type { Outcome } from '../../protocol/model/outcome/outcome.js';
import type { SilentBank } from '../../protocol/model/outcome/removals.js';
import type { Result } from '../../protocol/model/outcome/result.js';
import type { FileContent } from '../../system/output.js';

/** A sealed epoch whose rows and breaks this bank has computed. */
export interface ComputedEpoch {
  readonly epoch: number;
  readonly manifest: Manifest;
  readonly outcome: Outcome;
  readonly silent: readonly SilentBank[];
  /** Returns whether a recovery has skipped an earlier epoch. */
  readonly isSkipped?: ((epoch: number) => boolean) | undefined;
}

/** The call by which an extension adds its own files to the folder of an epoch. */
export interface FolderHook {
  /**
   * Returns further files for an epoch's folder, by name. It is called before the folder appears, and again
   * if the folder could not be written. It is not called for a result that was fetched or lacks its rows.
   * @param earlierRows the previous result, if it is at hand
   * @param results the node's results folder
   * @throws `OUTPUT_FAILED`
   */
  filesOf(
    sealed: ComputedEpoch,
    earlierRows: Result | null,
    results: string,
  ): Steps<Map<string, FileContent>>;
}
