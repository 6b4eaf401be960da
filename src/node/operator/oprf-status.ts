import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { OPRF_BATCH_SIZE } from '../../protocol/oprf/messages.js';
import { failureLine } from '../../report/terminal/failure.js';
import { counted } from '../../report/text/amount.js';
import { readJson } from '../../system/input.js';
import { replaceFile } from '../../system/output.js';
import type { NodeTags, TagEvent, TagStanding, TagWait } from '../oprf/contract.js';
import { checkOprfEvidence, oprfEvidenceJson } from '../oprf/evidence-file.js';

type Say<Level> = (level: Level, event: string, facts: Record<string, string | number | null>) => void;

/** As much of a node as its desk needs. */
interface Dependencies {
  readonly config: {
    readonly results: string;
    readonly epochs: {
      readonly oprfPrefetch?: 'first' | 'always' | 'never' | undefined;
      readonly evaluationMs?: number | undefined;
    };
  };
  readonly log: { write: Say<'info'>; throttled: Say<'info'>; alert: Say<'warn' | 'error'> };
  wake(): void;
  fail(failure: unknown): void;
}

/** An export as it was read. */
interface ExportSnapshot {
  readonly dataset: Dataset;
  isCurrent(): boolean;
}

/** How often meters are read, and the least pause before an export is read ahead again. */
const [POLL_MS, REREAD_MS] = [1000, 5000];

/** What follows from lost counts, and what to do. */
export const COUNTS_LOST_ADVICE =
  'this bank grants nothing in that period and the next, and no allowance under this key; restore no backup. Should a bank then lack tags, agree on a higher budget or a new key';

const timeText = (time: number | null): string | null => (time === null ? null : new Date(time).toJSON());

/** Describes a wait for the operator: how many tags are missing, and when they will be there. */
export function describeWait({ lacking, renewsAt, completeAt }: TagWait): string {
  const missing = `it lacks ${counted(lacking, 'tag')}`;
  if (renewsAt === null) return `${missing}, which too few banks grant; it keeps asking`;
  const rest = completeAt === renewsAt ? 'covers them' : `covers the last of them at ${timeText(completeAt)}`;
  return `${missing}; its budget is renewed at ${timeText(renewsAt)}, and ${rest}`;
}

/** The tags of a node under one manifest, as its operator sees them. */
export class OprfStatusTracker {
  status: TagStanding | null = null;
  /** Of the book that is being tagged. */
  progress: { readonly done: number; readonly total: number } | null = null;
  /** Set while servers grant no more of the tags that this bank lacks. */
  wait: TagWait | null = null;
  /** Servers that were suspected since the last seal. */
  readonly silent = new Set<string>();
  readonly proven = new Map<number, { accused: string; kind: string; file: string }>();
  readonly #unwritten = new Map<number, Uint8Array>();
  #request: { readonly dataset: WeakRef<Dataset>; isOver: boolean } | null = null;
  #prefetched: { readonly epoch: number; isCurrent(): boolean } | null = null;
  /** What each bank had been granted before this epoch. */
  #grantedBefore: readonly number[] | undefined;
  #pollAt = 0;
  #readAt = 0;

  constructor(
    private readonly manifest: Manifest,
    private readonly dependencies: Dependencies,
  ) {
    for (const server of manifest.banks.keys())
      if (existsSync(this.#evidenceFile(server))) this.#syncEvidence(server);
  }

  get isEvaluating(): boolean {
    return this.#request?.isOver === false;
  }

  /** Whether no tags are expected for now, so that other banks should not wait for this one. */
  get isOutOfBudget(): boolean {
    return this.wait !== null && Date.now() < (this.wait.renewsAt ?? Number.POSITIVE_INFINITY);
  }

  /**
   * How long to wait for these banks, which say that they are tagging: for one batch, and for what this node has granted the busiest
   * of them since the last seal. A node that cannot grant as others do cannot tell, and leaves it to f + 1 that can.
   */
  allowedWaitMs(banks: readonly number[]): number {
    if (banks.length === 0) return 0;
    if (!this.status?.meters.length || this.status.countsLost) return Number.POSITIVE_INFINITY;
    const { meters } = this.status;
    // A node's threads work for all n banks.
    const { evaluationMs = 5 * this.manifest.size } = this.dependencies.config.epochs;
    const granted = banks.map((bank) => meters[bank]!.total - this.#grantedBefore![bank]!);
    return evaluationMs * (OPRF_BATCH_SIZE + 1 + Math.max(...granted));
  }

  /** An epoch is sealed: what was granted so far earns no time in the next. */
  onEpochSealed(): void {
    this.#grantedBefore = this.status?.meters.map(({ total }) => total);
  }

  /** Whether every record of this book has its tags. The first call begins to buy them. */
  ensureOutputs(tags: NodeTags, dataset: Dataset): boolean {
    if (this.#request?.dataset.deref() === dataset) return this.#request.isOver;
    const { log, wake, fail } = this.dependencies;
    const [request, start] = [{ dataset: new WeakRef(dataset), isOver: false }, performance.now()];
    this.#request = request;
    this.wait = null;
    tags.buy(dataset).then(
      (report) => {
        if (this.#request !== request) return;
        [request.isOver, this.progress, this.#pollAt] = [true, null, 0];
        this.wait = null;
        log.write('info', 'tagged', { ...report, durationMs: Math.round(performance.now() - start) });
        wake();
      },
      (error) => {
        // A signer is still request for an earlier host.
        if (isConcordatError(error, 'TAGS_UNAVAILABLE')) this.#request = null;
        else fail(error);
      },
    );
    return false;
  }

  /** While no epoch is wanted. An export that cannot be read need not be there yet, and is complained of when one is. */
  async prefetch(tags: NodeTags, epoch: number, read: () => Promise<ExportSnapshot>): Promise<void> {
    const [ahead, start] = [this.#prefetched, performance.now()];
    if (start < this.#readAt) return;
    const { oprfPrefetch = 'first' } = this.dependencies.config.epochs;
    const isDue =
      oprfPrefetch === 'always'
        ? ahead?.epoch !== epoch || !ahead.isCurrent()
        : oprfPrefetch === 'first' && !this.#request && this.status?.isFirst;
    if (!isDue) return;
    const found = await read().catch(() => null);
    this.#readAt = start + Math.max(REREAD_MS, 10 * (performance.now() - start));
    if (!found) return;
    this.#prefetched = { epoch, isCurrent: found.isCurrent };
    this.ensureOutputs(tags, found.dataset);
  }

  /** Reads the meters, and writes evidence that waits. */
  async poll(tags: NodeTags): Promise<void> {
    if (performance.now() < this.#pollAt) return;
    this.#pollAt = performance.now() + POLL_MS;
    this.status = await tags.standing();
    this.#grantedBefore ??= this.status.meters.map(({ total, used }) => total - used);
    for (const server of this.#unwritten.keys()) this.#syncEvidence(server);
  }

  /** The facts about tags for the `epoch.json` of an epoch that this bank began. */
  takeEpochInfo() {
    const tags = { silent: [...this.silent] };
    this.silent.clear();
    return { tags };
  }

  onEvent(event: Exclude<TagEvent, { type: 'refused' }>): void {
    const { log } = this.dependencies;
    const peer = 'server' in event ? this.manifest.banks[event.server]!.id : '';
    switch (event.type) {
      case 'progress':
        this.progress = event.done < event.total ? event : null;
        this.wait = null;
        log.throttled('info', 'tagging', { done: event.done, total: event.total });
        break;
      case 'waiting':
        this.wait = event;
        log.alert('warn', 'tags lacking', {
          lacking: event.lacking,
          renewsAt: timeText(event.renewsAt),
          completeAt: timeText(event.completeAt),
          reason: `this bank takes no part in epochs: ${describeWait(event)}`,
        });
        this.dependencies.wake();
        break;
      case 'silent':
        this.silent.add(peer);
        log.alert('warn', 'tags unanswered', { peer, reason: `${peer} does not reply, which is no proof` });
        break;
      case 'evidence':
        log.alert('error', 'evidence', {
          peer,
          kind: 'tags',
          reason: `${peer} signed a false answer about tags`,
        });
        this.#unwritten.set(event.server, event.evidence);
        this.#syncEvidence(event.server);
        break;
      case 'counts-lost':
        log.alert('error', 'counts of tags lost', { code: event.reason, reason: COUNTS_LOST_ADVICE });
        break;
      case 'cache-dropped':
        if (event.reason === 'other-key') log.write('info', 'tags voided by a new key', {});
        else
          log.alert('warn', 'tags damaged', {
            reason: `${event.kept} are kept, and the others bought again`,
          });
    }
  }

  /** One file for a bank under a manifest. What is shown is what the file proves. */
  #syncEvidence(server: number): void {
    const [file, evidence] = [this.#evidenceFile(server), this.#unwritten.get(server)];
    try {
      if (evidence) {
        mkdirSync(dirname(file), { recursive: true });
        replaceFile(file, oprfEvidenceJson(evidence));
        this.#unwritten.delete(server);
      }
      const { accused, kind } = checkOprfEvidence(this.manifest, readJson(file));
      this.proven.set(server, { accused, kind, file });
    } catch (error) {
      this.dependencies.log.alert('error', 'evidence not on file', { file, reason: failureLine(error) });
    }
  }

  #evidenceFile(server: number): string {
    const name = `${toHex(this.manifest.consortiumId).slice(0, 16)}-${server}.json`;
    return join(this.dependencies.config.results, 'tag-evidence', name);
  }
}
