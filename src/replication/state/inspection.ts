import type { NodeLink } from './node.js';
import type { OperationStore } from './store.js';
import { StateTree, type TreeRoot } from './tree.js';

const NODES_PER_STEP = 64;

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
    const node = tree.read(link, position);
    this.#nodes++;
    if (node.type === 'leaf') return true;
    return node.children.every(
      (child, i) => !child || this.#visit(tree, child, position + i.toString(16), until),
    );
  }
}
