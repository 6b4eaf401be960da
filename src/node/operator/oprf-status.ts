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
import { checkTagEvidence, tagEvidenceText } from '../oprf/documents.js';

type Say<Level> = (level: Level, event: string, facts: Record<string, string | number | null>) => void;

/** As much of a node as its desk needs. */
interface Surroundings {
  readonly config: {
    readonly results: string;
    readonly epochs: {
      readonly tagAhead?: 'first' | 'always' | 'never' | undefined;
      readonly evaluationMs?: number | undefined;
    };
  };
  readonly log: { say: Say<'info'>; seldom: Say<'info'>; trouble: Say<'warn' | 'error'> };
  wake(): void;
  fail(failure: unknown): void;
}

/** An export as it was read. */
interface Export {
  readonly dataset: Dataset;
  isCurrent(): boolean;
}

/** How often meters are read, and the least pause before an export is read ahead again. */
const [LOOK_MS, REREAD_MS] = [1000, 5000];

/** What follows from lost counts, and what to do. */
export const COUNTS_LOST =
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
export class TagDesk {
  standing: TagStanding | null = null;
  /** Of the book that is being tagged. */
  progress: { readonly done: number; readonly total: number } | null = null;
  /** Set while servers grant no more of the tags that this bank lacks. */
  wait: TagWait | null = null;
  /** Servers that were suspected since the last seal. */
  readonly silent = new Set<string>();
  readonly proven = new Map<number, { accused: string; kind: string; file: string }>();
  readonly #unwritten = new Map<number, Uint8Array>();
  #buying: { readonly dataset: WeakRef<Dataset>; isOver: boolean } | null = null;
  #ahead: { readonly epoch: number; isCurrent(): boolean } | null = null;
  /** What each bank had been granted before this epoch. */
  #before: readonly number[] | undefined;
  #lookAt = 0;
  #readAt = 0;

  constructor(
    private readonly manifest: Manifest,
    private readonly around: Surroundings,
  ) {
    for (const server of manifest.banks.keys()) if (existsSync(this.#fileOf(server))) this.#file(server);
  }

  get isBuying(): boolean {
    return this.#buying?.isOver === false;
  }

  /** Whether no tags are expected for now, so that other banks should not wait for this one. */
  get isShort(): boolean {
    return this.wait !== null && Date.now() < (this.wait.renewsAt ?? Number.POSITIVE_INFINITY);
  }

  /**
   * How long to wait for these banks, which say that they are tagging: for one batch, and for what this node has granted the busiest
   * of them since the last seal. A node that cannot grant as others do cannot tell, and leaves it to f + 1 that can.
   */
  earnedMs(banks: readonly number[]): number {
    if (banks.length === 0) return 0;
    if (!this.standing?.meters.length || this.standing.countsLost) return Number.POSITIVE_INFINITY;
    const { meters } = this.standing;
    // A node's threads work for all n banks.
    const { evaluationMs = 5 * this.manifest.size } = this.around.config.epochs;
    const granted = banks.map((bank) => meters[bank]!.total - this.#before![bank]!);
    return evaluationMs * (OPRF_BATCH_SIZE + 1 + Math.max(...granted));
  }

  /** An epoch is sealed: what was granted so far earns no time in the next. */
  enter(): void {
    this.#before = this.standing?.meters.map(({ total }) => total);
  }

  /** Whether every record of this book has its tags. The first call begins to buy them. */
  isTagged(tags: NodeTags, dataset: Dataset): boolean {
    if (this.#buying?.dataset.deref() === dataset) return this.#buying.isOver;
    const { log, wake, fail } = this.around;
    const [buying, start] = [{ dataset: new WeakRef(dataset), isOver: false }, performance.now()];
    this.#buying = buying;
    this.wait = null;
    tags.buy(dataset).then(
      (report) => {
        if (this.#buying !== buying) return;
        [buying.isOver, this.progress, this.#lookAt] = [true, null, 0];
        this.wait = null;
        log.say('info', 'tagged', { ...report, durationMs: Math.round(performance.now() - start) });
        wake();
      },
      (error) => {
        // A signer is still buying for an earlier host.
        if (isConcordatError(error, 'TAGS_UNAVAILABLE')) this.#buying = null;
        else fail(error);
      },
    );
    return false;
  }

  /** While no epoch is wanted. An export that cannot be read need not be there yet, and is complained of when one is. */
  async tagAhead(tags: NodeTags, epoch: number, read: () => Promise<Export>): Promise<void> {
    const [ahead, start] = [this.#ahead, performance.now()];
    if (start < this.#readAt) return;
    const { tagAhead = 'first' } = this.around.config.epochs;
    const isDue =
      tagAhead === 'always'
        ? ahead?.epoch !== epoch || !ahead.isCurrent()
        : tagAhead === 'first' && !this.#buying && this.standing?.isFirst;
    if (!isDue) return;
    const found = await read().catch(() => null);
    this.#readAt = start + Math.max(REREAD_MS, 10 * (performance.now() - start));
    if (!found) return;
    this.#ahead = { epoch, isCurrent: found.isCurrent };
    this.isTagged(tags, found.dataset);
  }

  /** Reads the meters, and writes evidence that waits. */
  async look(tags: NodeTags): Promise<void> {
    if (performance.now() < this.#lookAt) return;
    this.#lookAt = performance.now() + LOOK_MS;
    this.standing = await tags.standing();
    this.#before ??= this.standing.meters.map(({ total, used }) => total - used);
    for (const server of this.#unwritten.keys()) this.#file(server);
  }

  /** The facts about tags for the `epoch.json` of an epoch that this bank began. */
  account() {
    const tags = { silent: [...this.silent] };
    this.silent.clear();
    return { tags };
  }

  hear(event: Exclude<TagEvent, { type: 'refused' }>): void {
    const { log } = this.around;
    const peer = 'server' in event ? this.manifest.banks[event.server]!.id : '';
    switch (event.type) {
      case 'progress':
        this.progress = event.done < event.total ? event : null;
        this.wait = null;
        log.seldom('info', 'tagging', { done: event.done, total: event.total });
        break;
      case 'waiting':
        this.wait = event;
        log.trouble('warn', 'tags lacking', {
          lacking: event.lacking,
          renewsAt: timeText(event.renewsAt),
          completeAt: timeText(event.completeAt),
          reason: `this bank takes no part in epochs: ${describeWait(event)}`,
        });
        this.around.wake();
        break;
      case 'silent':
        this.silent.add(peer);
        log.trouble('warn', 'tags unanswered', { peer, reason: `${peer} does not reply, which is no proof` });
        break;
      case 'evidence':
        log.trouble('error', 'evidence', {
          peer,
          kind: 'tags',
          reason: `${peer} signed a false answer about tags`,
        });
        this.#unwritten.set(event.server, event.evidence);
        this.#file(event.server);
        break;
      case 'counts-lost':
        log.trouble('error', 'counts of tags lost', { code: event.reason, reason: COUNTS_LOST });
        break;
      case 'cache-dropped':
        if (event.reason === 'other-key') log.say('info', 'tags voided by a new key', {});
        else
          log.trouble('warn', 'tags damaged', {
            reason: `${event.kept} are kept, and the others bought again`,
          });
    }
  }

  /** One file for a bank under a manifest. What is shown is what the file proves. */
  #file(server: number): void {
    const [file, evidence] = [this.#fileOf(server), this.#unwritten.get(server)];
    try {
      if (evidence) {
        mkdirSync(dirname(file), { recursive: true });
        replaceFile(file, tagEvidenceText(evidence));
        this.#unwritten.delete(server);
      }
      const { accused, kind } = checkTagEvidence(this.manifest, readJson(file));
      this.proven.set(server, { accused, kind, file });
    } catch (error) {
      this.around.log.trouble('error', 'evidence not on file', { file, reason: failureLine(error) });
    }
  }

  #fileOf(server: number): string {
    const name = `${toHex(this.manifest.consortiumId).slice(0, 16)}-${server}.json`;
    return join(this.around.config.results, 'tag-evidence', name);
  }
}
