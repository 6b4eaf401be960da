import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { auditName, END, gapName } from '../state/layout.js';
import { type NodeLink, SLOTS } from '../state/node.js';
import { type OperationStore, readFromStore, throwStoreCorrupt } from '../state/store.js';
import { StateTree, type TreeRoot } from '../state/tree.js';
import { auditHead, auditPosition } from './audit.js';

const NODES_PER_STEP = 256;

/**
 * Scrubs the stored state, a few nodes at a time and in an endless cycle. Each node is checked against its
 * digest, so that disk corruption is found before the node is needed.
 */
export class StateInspector {
  /** The tree position at which to resume. The state may have changed in the meantime. */
  #from = '';
  #nodes = 0;

  constructor(private readonly store: OperationStore) {}

  /**
   * Checks the next few nodes of the tree with this root.
   * @returns the total number of nodes checked so far
   * @throws `STORE_CORRUPT`
   */
  step(root: TreeRoot): number {
    const tree = new StateTree(this.store, root);
    const until = this.#nodes + NODES_PER_STEP;
    if (this.#visit(tree, tree.top, '', until)) this.#from = '';
    return this.#nodes;
  }

  /** Walks a subtree depth first. Returns false if it stopped because the count reached `until`. */
  #visit(tree: StateTree, link: NodeLink, position: string, until: number): boolean {
    if (position < this.#from && !this.#from.startsWith(position)) return true;
    if (this.#nodes === until) {
      this.#from = position;
      return false;
    }
    const node = tree.read(link);
    this.#nodes++;
    if (node.type === 'leaf') return true;
    return node.children.every(
      (child, i) => !child || this.#visit(tree, child, position + i.toString(SLOTS), until),
    );
  }
}

/** More than one checkpoint can add, so that a cycle ends even under load. */
const RECORDS_PER_STEP = 256;
/** The most gaps left by state transfers that are looked up between two consecutive audit records. */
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
   * @param head the head of the stored log
   * @returns the total number of records checked so far
   * @throws `STORE_CORRUPT`
   */
  step(head: Uint8Array): number {
    const names = this.store.names(auditName(this.#from), `audit/${END}`, RECORDS_PER_STEP);
    for (const name of names) {
      const record = this.store.get(name)!;
      const { previous, index } = readFromStore(name, () => auditPosition(record));
      if (!this.#follows(previous, gapName(index))) {
        throwStoreCorrupt(name, 'it does not follow the record before');
      }
      this.#from = index + 1;
      this.#head = auditHead(record);
      this.#records++;
    }
    if (names.length === RECORDS_PER_STEP) return this.#records;
    if (!this.#follows(head, `gap/${END}`)) {
      throwStoreCorrupt('audit/', 'its last record does not match its head');
    }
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
