import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { auditName, END, gapName } from '../state/names.js';
import type { OperationStore } from '../state/store.js';
import { storeCorrupt } from '../state/store-error.js';
import { auditHead, auditPosition } from './audit.js';

/** Records that are read at one go. */
const RECORDS_PER_STEP = 16;
/** States that were taken over without an operation in between, at most: only the last of them counts. */
const MAX_GAPS = 10_000;

/**
 * Reads the stored audit log little by little, from end to end and again: each record has to follow the one before it, or the state
 * that was taken over from others in between.
 */
export class AuditInspector {
  /** The entry to go on from, and the head of the log before it; null for the first record that is kept. */
  #from = 0;
  #head: Uint8Array | null = null;
  #records = 0;

  constructor(private readonly store: OperationStore) {}

  /**
   * Reads some more records.
   * @param head of the whole log
   * @returns how many were read since the beginning
   * @throws `STORE_CORRUPT`
   */
  step(head: Uint8Array): number {
    const names = this.store.names(auditName(this.#from), `audit/${END}`, RECORDS_PER_STEP);
    for (const name of names) {
      const record = this.store.get(name)!;
      const { previous, index } = readPosition(name, record);
      if (!this.#follows(previous, gapName(index)))
        storeCorrupt(name, 'it does not follow the record before');
      [this.#from, this.#head] = [index + 1, auditHead(record)];
      this.#records++;
    }
    if (names.length === RECORDS_PER_STEP) return this.#records;
    if (!this.#follows(head, `gap/${END}`)) storeCorrupt('audit/', 'its last record is not that of its head');
    [this.#from, this.#head] = [0, null];
    return this.#records;
  }

  /** Whether the log has this head after the last record that was read, or after a gap between that and `to`. */
  #follows(head: Uint8Array, to: string): boolean {
    if (!this.#head || equalBytes(this.#head, head)) return true;
    const gaps = this.store.names(gapName(this.#from), to, MAX_GAPS);
    return gaps.some((name) => equalBytes(this.store.get(name)!, head));
  }
}

function readPosition(name: string, record: Uint8Array): ReturnType<typeof auditPosition> {
  try {
    return auditPosition(record);
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return storeCorrupt(name, error.code);
  }
}
