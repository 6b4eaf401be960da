import type { NodeLink } from './node.js';
import type { OperationStore } from './store.js';
import { StateTree, type TreeRoot } from './tree.js';

/** Nodes that are read at one go. */
const NODES_PER_STEP = 64;

/**
 * Reads the stored state little by little, from end to end and again. Each node is compared with its digest as it is read, so that
 * what a disk has changed is found before it is needed.
 */
export class StateInspector {
  /** The path to go on from: the state may have changed since. */
  #from = '';
  #nodes = 0;

  constructor(private readonly store: OperationStore) {}

  /**
   * Reads some more nodes of a state.
   * @returns how many were read since the beginning
   * @throws `STORE_CORRUPT`
   */
  step(root: TreeRoot): number {
    const tree = new StateTree(this.store, root);
    const until = this.#nodes + NODES_PER_STEP;
    if (this.#visit(tree, tree.top, '', until)) this.#from = '';
    return this.#nodes;
  }

  /** Whether all from here on was read. */
  #visit(tree: StateTree, link: NodeLink, position: string, until: number): boolean {
    if (position < this.#from && !this.#from.startsWith(position)) return true;
    if (this.#nodes === until) {
      this.#from = position;
      return false;
    }
    const node = tree.read(link, position);
    this.#nodes++;
    if (node.type === 'leaf') return true;
    return node.children.every(
      (child, i) => !child || this.#visit(tree, child, position + i.toString(16), until),
    );
  }
}
