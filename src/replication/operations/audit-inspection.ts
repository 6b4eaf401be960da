import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { auditName, END, gapName } from '../state/names.js';
import type { OperationStore } from '../state/store.js';
import { storeCorrupt } from '../state/store-error.js';
import { auditHead, auditPosition } from './audit.js';

const RECORDS_PER_STEP = 16;
/** The most state transfers that are considered between two consecutive audit records. */
const MAX_GAPS = 10_000;

/**
 * Scrubs the stored audit log, a few records at a time and in an endless cycle. Each record must extend the
 * hash chain from the previous record, or from a state that was transferred in between.
 */
export class AuditInspector {
  /**
   * The entry at which to resume, and the chain's head before it. The head is null at the start of a cycle.
   */
  #from = 0;
  #head: Uint8Array | null = null;
  #records = 0;

  constructor(private readonly store: OperationStore) {}

  /**
   * Checks the next few records.
   * @param head the current head of the whole log
   * @returns the total number of records checked so far
   * @throws `STORE_CORRUPT`
   */
  step(head: Uint8Array): number {
    const names = this.store.names(auditName(this.#from), `audit/${END}`, RECORDS_PER_STEP);
    for (const name of names) {
      const record = this.store.get(name)!;
      const { previous, index } = readPosition(name, record);
      if (!this.#follows(previous, gapName(index)))
        storeCorrupt(name, 'it does not follow the record before');
      this.#from = index + 1;
      this.#head = auditHead(record);
      this.#records++;
    }
    if (names.length === RECORDS_PER_STEP) return this.#records;
    if (!this.#follows(head, `gap/${END}`)) storeCorrupt('audit/', 'its last record is not that of its head');
    this.#from = 0;
    this.#head = null;
    return this.#records;
  }

  /**
   * Returns whether `head` is the chain's head after the last checked record, or after a state transfer
   * between that record and `to`.
   */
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
