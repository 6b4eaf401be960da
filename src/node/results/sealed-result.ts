/** Describes a sealed epoch between its seal and its folder. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { RejectedRow } from '../../data/records/unreadable.js';
import type { FetchedResult, SealedOutput } from '../../protocol/effects/effects.js';
import type { resultState } from '../../protocol/effects/sealed-output.js';
import type { NotCompared } from '../../protocol/model/outcome/not-compared.js';
import type { Outcome } from '../../protocol/model/outcome/outcome.js';
import type { Configuration } from '../../protocol/model/seal/reconfiguration-document.js';
import { resultRootOf, totalsOf } from '../../protocol/model/seal/seal.js';
import { wallTime } from '../../system/time.js';
import type { EpochInfo } from './epoch-file.js';
import type { NodeFolders } from './node-folders.js';

/** The facts that every `epoch.json` gives about its result. */
interface EpochFacts {
  readonly epoch: number;
  readonly bank: string;
  readonly state: ReturnType<typeof resultState>;
  readonly isFetched?: true | undefined;
  readonly notCompared: readonly NotCompared[];
}

/** Returns the members with which an `epoch.json` that is written now begins. */
export function aboutEpoch(manifest: Manifest, { epoch, bank, state, isFetched, notCompared }: EpochFacts) {
  const { partition } = manifest.schema;
  return { version: 1, epoch, bank, partition, state, isFetched, notCompared, written: new Date(wallTime()) };
}

/** A sealed epoch, with the first epoch of its table. */
export interface NodeResult {
  readonly manifest: Manifest;
  readonly bank: string;
  readonly sealed: SealedOutput;
  readonly tableEpoch: number;
  /** The configuration of the manifest, with those before it. */
  readonly consortium?: Configuration | undefined;
  /** The rows that this bank could not read for the sealed run. */
  readonly rejects?: readonly RejectedRow[];
}

/** A sealed epoch that waits to be written. */
export type PendingResult = NodeResult & { readonly info: EpochInfo | null; readonly isFetched?: true };

/** Returns a fetched result as an outcome. Only the banks that computed it know its breaks and totals. */
export const outcomeOfFetched = ({ seal, base, list }: FetchedResult): Outcome => ({
  base,
  list,
  root: resultRootOf(seal),
  totals: totalsOf(seal),
  salt: new Uint8Array(0),
  statistics: null,
  breaks: [],
  explanations: [],
  uncomparedInputs: [],
});

/** The settings by which results are written and pruned. */
export type ResultSettings = NodeFolders & {
  readonly bank: string;
  readonly keepResults?: number | undefined;
  readonly ownRowsOnly?: boolean | undefined;
};
