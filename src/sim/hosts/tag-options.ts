import type { OprfLimits } from '../../protocol/oprf/terms.js';

/** A moment at which an honest bank's host crashes while tags are asked for, ahead of every epoch. */
export interface OprfCrashPoint {
  /** Index of the bank. */
  readonly bank: number;
  /** The input over which it crashes, counted from 1 in each round. */
  readonly step: number;
  /** How much of what it was to store and send it got done, 0 to 1. */
  readonly share: number;
  /** Milliseconds until it is up again. */
  readonly downMs: number;
}

/** How a simulation runs under the private profile. A consortium that it is given has its own limits. */
export interface SimulatedOprfOptions extends OprfLimits {
  /** Inputs in a request; as many as there may be, when left out. */
  readonly batchSize?: number;
  /** Epochs that are begun in one budget period, unless one has to wait; 1 when left out. */
  readonly epochsPerPeriod?: number;
  /**
   * Whether an epoch begins without honest banks that are short of tags, as among real nodes, while they and the faulty banks
   * are at most f. By default it waits for them, so that a dry run reconciles every dataset.
   */
  readonly maySitOut?: boolean;
  /** None, when left out. */
  readonly crashes?: readonly OprfCrashPoint[];
  /** Is told of every message about tags when it is sent. */
  readonly onSend?: (from: number, to: number, bytes: Uint8Array) => void;
}
