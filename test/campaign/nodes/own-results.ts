/** Checks that a bank which has voted for a result with its own records also writes that result, with its breaks. */

import { getOrInsert } from '../../../src/data/maps.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import type { SimulatedNode } from '../../../src/testing/cluster.js';

/** Follows the honest banks' votes and folders. Only a lost or full disk excuses a bank. */
export class OwnResultChecker {
  readonly #votedEpochsByBank = new Map<string, Set<number>>();
  /** The pairs of bank and epoch whose data found the disk full. */
  readonly #unstored = new Set<string>();

  onVote({ name }: SimulatedNode, epoch: number): void {
    getOrInsert(this.#votedEpochsByBank, name, () => new Set()).add(epoch);
  }

  onDiskReplaced(bank: string): void {
    this.#votedEpochsByBank.delete(bank);
  }

  /** Takes an event of a bank's log, and returns what the bank has lost, or null. */
  onLog(node: SimulatedNode, event: string, epoch: number): string | null {
    const { name } = node;
    if (event === 'data of result not stored') this.#unstored.add(`${name}/${epoch}`);
    if (event !== 'results written' || this.#unstored.has(`${name}/${epoch}`)) return null;
    if (!this.#votedEpochsByBank.get(name)?.has(epoch)) return null;

    const read = (file: string) =>
      JSON.parse(node.read(`${epochFolder('results', epoch)}/${file}`) ?? 'null');
    const [seal, about] = [read('seal.json'), read('epoch.json')];
    // A bank that the draft leaves out may vote for a result that it has not computed.
    if (!seal?.inputs.includes(name)) return null;
    const isOwn = about.state === 'complete' && !about.isFetched;
    return isOwn ? null : `${name} has voted for the result of epoch ${epoch}, but has lost its breaks`;
  }
}
