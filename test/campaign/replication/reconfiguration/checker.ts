import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import {
  CONSENT_KIND,
  type LogConfiguration,
} from '../../../../src/extensions/replication/core/operations/configuration.js';
import { decodeEntry, encodeEntry } from '../../../../src/extensions/replication/core/operations/entry.js';
import {
  batchId,
  type SignedBatch,
  signBatch,
} from '../../../../src/extensions/replication/core/operations/operation.js';
import type { BatchResult } from '../../../../src/extensions/replication/core/operations/task.js';
import { ReplicationChecker } from '../../../../src/extensions/replication/sim/log/checker.js';

const UNSIGNED = { sign: () => new Uint8Array(64) };

/**
 * The checker for the replicas of one manifest. It passes their entries to the checker of the whole log, with
 * each bank under its stable number, so that order, exactly-once execution and the state are checked across
 * manifests. It counts the consents itself, and checks that the log closes exactly where a quorum has them.
 */
export class ManifestChecker extends ReplicationChecker {
  /** The index of the entry that closed the log under this manifest, or null. */
  closedAt: number | null = null;
  /** The payload of each bank's latest consent, with the number of its batch. */
  readonly #consents = new Map<number, { readonly number: number; readonly payload: string }>();
  /** The entries whose consents have been counted. */
  readonly #counted = new Set<number>();
  /**
   * The ids of the batches that were executed as consents, under any manifest. Another batch under the same number
   * gets the consent's result.
   */
  readonly #consentIds: Set<string>;

  constructor(
    private readonly log: ReplicationChecker,
    private readonly configuration: LogConfiguration,
    private readonly previous: ManifestChecker | undefined,
  ) {
    super();
    this.#consentIds = previous ? previous.#consentIds : new Set();
  }

  override committed(replica: number, index: number, payload: Uint8Array): void {
    // An engine may order more entries before the replicas have seen that the log is closed.
    if (this.closedAt !== null && index > this.closedAt) return;
    if (this.previous && index <= (this.previous.closedAt ?? Number.POSITIVE_INFINITY))
      this.#alarm(`${this.#node(replica)} commits entry ${index}, which the previous manifest may use`);
    const batches = decodeEntry(payload);
    const consents = batches.map(({ batch }) => batch.operations[0]?.kind === CONSENT_KIND);
    const renamed = batches.map(({ batch }, i) =>
      signBatch({ ...batch, bank: this.#node(batch.bank), ...(consents[i] && { operations: [] }) }, UNSIGNED),
    );
    this.log.committed(this.#node(replica), index, batches.length > 0 ? encodeEntry(renamed) : payload);
    if (this.#counted.has(index)) return;
    this.#counted.add(index);
    // A Byzantine bank may sign a consent under a number that it has used, and then the consent does not count.
    const isExecuted = (i: number): boolean => this.log.entryOf(renamed[i]!.batch) === index;
    for (const [i, signed] of batches.entries()) {
      if (!consents[i] || !isExecuted(i)) continue;
      this.#consentIds.add(batchId(renamed[i]!.batch));
      if (this.#count(signed)) this.closedAt = index;
    }
  }

  /** Records a consent, and returns whether a quorum now names one successor of this manifest. */
  #count({ batch: { bank, number, operations } }: SignedBatch): boolean {
    const payload = toHex(operations[0]!.payload);
    if (!payload.startsWith(toHex(this.configuration.id))) return false;
    if (number > (this.#consents.get(bank)?.number ?? 0)) this.#consents.set(bank, { number, payload });
    const equal = [...this.#consents.values()].filter((each) => each.payload === payload);
    return equal.length >= this.configuration.quorum;
  }

  override executed(
    replica: number,
    index: number,
    results: readonly BatchResult[],
    root: Uint8Array | null,
  ): void {
    const node = this.#node(replica);
    if (this.closedAt !== null && index > this.closedAt) {
      this.#alarm(`${node} executes entry ${index} after the log was closed`);
      return;
    }
    if (index === this.closedAt && !root) this.#alarm(`${node} has no final checkpoint at entry ${index}`);
    const renamed = results.map((result) => {
      const bank = this.#node(result.bank);
      const isConsent = this.#consentIds.has(batchId({ bank, number: result.number }));
      return { ...result, bank, ...(isConsent && result.outcomes && { outcomes: [] }) };
    });
    this.log.executed(node, index, renamed, root);
  }

  override checkpoint(replica: number, index: number, root: Uint8Array): void {
    this.log.checkpoint(this.#node(replica), index, root);
  }

  override stopped(replica: number, failure: unknown): void {
    this.log.stopped(this.#node(replica), failure);
  }

  /** Checks the index after which a replica's engine starts under this manifest. */
  started(node: number, base: number): void {
    if (base !== this.previous?.closedAt)
      this.#alarm(
        `${node} continues from entry ${base}, but the log was closed at ${this.previous?.closedAt}`,
      );
  }

  #node(replica: number): number {
    return Number(this.configuration.banks[replica]);
  }

  #alarm(what: string): void {
    this.log.violations.push(`reconfiguration: ${what}`);
  }
}
