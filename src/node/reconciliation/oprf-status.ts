import { dirname, join } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { Claims } from '../../data/base/claims.js';
import { OPRF_BATCH_SIZE } from '../../protocol/oprf/messages.js';
import { failureLine } from '../../report/terminal/failure.js';
import { counted } from '../../report/text/numbers.js';
import { existsSync } from '../../system/files.js';
import { readJson } from '../../system/input.js';
import { makeDirectory, replaceFile } from '../../system/output.js';
import { monotonicTime } from '../../system/time.js';
import { checkOprfEvidence, oprfEvidenceJson } from '../oprf/evidence-file.js';
import { takeTopUp } from '../oprf/top-ups.js';
import type { NodeOprf, OprfEvent, OprfStatus, OprfWait } from '../oprf/types.js';
import { errorFields, type LogFields } from '../service/logger.js';
import { nextAttemptAt } from '../service/schedule.js';

type LogMethod<Level> = (level: Level, event: string, fields: LogFields) => void;

/** The parts of the node service that {@link OprfStatusTracker} uses. */
interface Dependencies {
  readonly config: {
    readonly bank: string;
    readonly directory: string;
    readonly results: string;
    readonly epochs: {
      readonly oprfPrefetch?: 'first' | 'always' | 'never' | undefined;
      readonly evaluationMs?: number | undefined;
    };
  };
  readonly log: {
    write: LogMethod<'info' | 'warn'>;
    throttled: LogMethod<'info'>;
    alert: LogMethod<'warn' | 'error'>;
  };
  wake(): void;
  fail(failure: unknown): void;
}

/** The bank's records as they were read from its export, the source that `node.json` names. */
interface ExportSnapshot {
  readonly claims: Claims;
  isCurrent(): boolean;
}

/** The interval at which the OPRF usage counters are read. */
const POLL_MS = 1000;
/** The shortest interval at which an export is reread for prefetching. */
const REREAD_MS = 5000;

/** Tells the operator of a bank that is short of `tokens` what helps. */
export const topUpAdvice = (bank: string, tokens: number): string =>
  `check that the export is right; then wait for the refill, or ask the operators to run \`concordat node top-up ${bank} ${tokens} --reason TEXT\`. A lasting change takes a manifest with higher "oprfAllowances"`;

/** Describes for the operator of `bank` how many OPRF outputs are missing, who refuses them, and what to do. */
export function describeWait({ lacking, refusedBy, shortfall }: OprfWait, bank: string): string {
  const missing = `it lacks ${counted(lacking, 'OPRF output')}`;
  if (shortfall === 0) return `${missing}, which too few banks grant; it keeps asking`;
  return `${missing}, and has too few tokens at ${refusedBy.join(', ')}: ${topUpAdvice(bank, shortfall)}`;
}

/**
 * Requests the OPRF outputs for a node's records, and tracks progress, budgets and faulty servers under one
 * manifest.
 */
export class OprfStatusTracker {
  status: OprfStatus | null = null;
  /** The progress of the running request. */
  progress: { readonly done: number; readonly total: number } | null = null;
  /** The wait for tokens, while the servers refuse the evaluations that this bank lacks. */
  wait: OprfWait | null = null;
  /** The servers that have failed to reply since the last seal. */
  readonly silent = new Set<string>();
  /** The servers that are proven to have answered falsely, by bank index. */
  readonly proven = new Map<number, { accused: string; kind: string; file: string }>();
  readonly #unwritten = new Map<number, Uint8Array>();
  #request: { readonly claims: WeakRef<Claims>; readonly isPrefetch: boolean; isOver: boolean } | null = null;
  #prefetched: { readonly epoch: number; isCurrent(): boolean } | null = null;
  /** The evaluations that each bank had been granted before this epoch. */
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

  /** Whether this bank is waiting for OPRF budget, so that other banks should not wait for it. */
  get isOutOfBudget(): boolean {
    return this.wait !== null;
  }

  /**
   * Returns how long to wait for banks that claim to be requesting OPRF evaluations. That is the time for one
   * batch, plus the time for the most evaluations that this node has granted any of them since the last seal.
   * A node without its key share cannot check the claim, so it waits without limit, until f +
   * 1 other nodes end the wait.
   */
  allowedWaitMs(banks: readonly number[]): number {
    if (banks.length === 0) return 0;
    if (!this.status?.usage.length) return Number.POSITIVE_INFINITY;
    const { usage: meters } = this.status;
    // The default grows with n, because a node's threads evaluate for all n banks.
    const { evaluationMs = 5 * this.manifest.size } = this.dependencies.config.epochs;
    const granted = banks.map((bank) => meters[bank]!.total - this.#grantedBefore![bank]!);
    return evaluationMs * (OPRF_BATCH_SIZE + 1 + Math.max(...granted));
  }

  /** Notes the evaluations granted so far, so that they do not lengthen `allowedWaitMs` in the next epoch. */
  onEpochSealed(): void {
    this.#grantedBefore = this.status?.usage.map(({ total }) => total);
  }

  /**
   * Returns whether every claimed record has its OPRF outputs. The first call for these claims starts
   * requesting them.
   */
  ensureOutputs(host: NodeOprf, claims: Claims, isPrefetch = false): boolean {
    const last = this.#request;
    // An epoch replaces an unfinished prefetch, which would not spend the bank's last tokens.
    if (last?.claims.deref() === claims && (last.isOver || last.isPrefetch === isPrefetch))
      return last.isOver;
    const { log, wake, fail } = this.dependencies;
    const request = { claims: new WeakRef(claims), isPrefetch, isOver: false };
    const start = monotonicTime();
    this.#request = request;
    this.wait = null;
    host.evaluate(claims, isPrefetch).then(
      (report) => {
        if (this.#request !== request) return;
        this.progress = null;
        if (report.end === 'exhausted') return;
        request.isOver = true;
        this.#pollAt = 0;
        this.wait = null;
        log.write('info', 'OPRF outputs complete', {
          ...report,
          durationMs: Math.round(monotonicTime() - start),
        });
        wake();
      },
      (error) => {
        // The bank is requesting the evaluations of an epoch that has begun. A later tick asks again.
        if (isConcordatError(error, 'OPRF_UNAVAILABLE')) this.#request = null;
        else fail(error);
      },
    );
    return false;
  }

  /**
   * Requests OPRF outputs ahead of an epoch, as the setting `epochs.oprfPrefetch` directs. An unreadable
   * export is ignored, because it need not exist yet. Calls during a read do nothing.
   */
  async prefetch(host: NodeOprf, epoch: number, read: () => Promise<ExportSnapshot | null>): Promise<void> {
    const start = monotonicTime();
    if (start < this.#readAt) return;
    const { oprfPrefetch = 'first' } = this.dependencies.config.epochs;
    const isDue =
      oprfPrefetch === 'always'
        ? this.#prefetched?.epoch !== epoch || !this.#prefetched.isCurrent()
        : oprfPrefetch === 'first' && !this.#request && this.status?.isFirst;
    if (!isDue) return;
    this.#readAt = Number.POSITIVE_INFINITY;
    const found = await read().catch(() => null);
    this.#readAt = nextAttemptAt(start, REREAD_MS);
    if (!found) return;
    this.#prefetched = { epoch, isCurrent: found.isCurrent };
    this.ensureOutputs(host, found.claims, true);
  }

  /** Whether the usage counters are too old to decide how long to wait for other banks. */
  get isPollDue(): boolean {
    return monotonicTime() >= this.#pollAt;
  }

  /** Applies a pending top-up, reads the usage counters, and retries writing any unwritten evidence. */
  async poll(host: NodeOprf): Promise<void> {
    if (!this.isPollDue) return;
    this.#pollAt = monotonicTime() + POLL_MS;
    if (this.status?.usage.length) await this.#applyTopUp(host);
    this.status = await host.status();
    this.#grantedBefore ??= this.status.usage.map(({ total }) => total);
    for (const server of this.#unwritten.keys()) this.#syncEvidence(server);
  }

  async #applyTopUp(host: NodeOprf): Promise<void> {
    const { config, log } = this.dependencies;
    try {
      const order = takeTopUp(config.directory, this.manifest);
      if (!order) return;
      const { bank: peer, tokens, reason, user } = order;
      await host.topUp(this.manifest.indexOf(peer), tokens);
      log.write('warn', 'OPRF top-up', { peer, tokens, reason, user });
    } catch (error) {
      log.alert('error', 'OPRF top-up failed', errorFields(error));
    }
  }

  /** Returns the OPRF details for `epoch.json`, and clears them. */
  takeEpochInfo() {
    const oprf = { silent: [...this.silent] };
    this.silent.clear();
    return { oprf };
  }

  onEvent(event: Exclude<OprfEvent, { type: 'refused' }>): void {
    const { log } = this.dependencies;
    const peer = 'server' in event ? this.manifest.banks[event.server]!.id : '';
    switch (event.type) {
      case 'progress':
        this.progress = event.done < event.total ? event : null;
        this.wait = null;
        log.throttled('info', 'OPRF progress', { done: event.done, total: event.total });
        break;
      case 'funded':
        this.wait = null;
        if (event.isLow)
          log.alert('warn', 'OPRF budget low', {
            left: event.left,
            reason: 'less than one daily allowance will remain, so a busy day can make this bank wait',
          });
        break;
      case 'waiting':
        this.wait = event;
        log.alert('warn', 'OPRF outputs missing', {
          lacking: event.lacking,
          refusedBy: event.refusedBy,
          shortfall: event.shortfall,
          reason: `this bank takes no part in epochs: ${describeWait(event, this.dependencies.config.bank)}`,
        });
        this.dependencies.wake();
        break;
      case 'silent':
        this.silent.add(peer);
        log.alert('warn', 'OPRF server silent', {
          peer,
          reason: `${peer} does not reply, which does not prove a fault`,
        });
        break;
      case 'evidence':
        log.alert('error', 'evidence', {
          peer,
          kind: 'oprf',
          reason: `${peer} signed a false OPRF answer`,
        });
        this.#unwritten.set(event.server, event.evidence);
        this.#syncEvidence(event.server);
        break;
      case 'counts-lost':
        log.alert('warn', 'OPRF counts lost', { reason: 'they were damaged, so every budget starts full' });
        break;
      case 'cache-dropped':
        if (event.reason === 'other-key') log.write('info', 'OPRF cache cleared', {});
        else
          log.alert('warn', 'OPRF cache damaged', {
            reason: `${event.kept} outputs are kept, and the others are requested again`,
          });
    }
  }

  /**
   * Writes any new evidence against a server to its file, then verifies the file, so that the page shows only
   * what the file proves.
   */
  #syncEvidence(server: number): void {
    const file = this.#evidenceFile(server);
    const evidence = this.#unwritten.get(server);
    try {
      if (evidence) {
        makeDirectory(dirname(file));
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
    // The name of this folder is part of the on-disk format.
    return join(this.dependencies.config.results, 'tag-evidence', name);
  }
}
