import type { Manifest } from '../../protocol/config/manifest.js';
import { evidenceName } from '../../protocol/evidence/evidence.js';
import type { Evidence, Output } from '../../protocol/index.js';
import { clipped } from '../../report/terminal/printable.js';
import { evidenceInWords } from '../../report/text/verdict.js';
import type { OprfStatusTracker } from './oprf-status.js';

/** What a node says of itself whenever it is asked. */
export interface NodeStatus {
  /** The manifest in force. */
  readonly manifest: Manifest;
  /** The epoch under way, or the next one. */
  readonly epoch: number;
  /** Names of the other banks to which a link is up. */
  readonly linked: readonly string[];
  /** Why it has stopped working. */
  readonly failure?: string | null;
  /** Why it would take part in no epoch now, links aside: it starts, stops, has lost its log. */
  readonly notReadyReason?: string | null;
  /** When its schedule asks for the next epoch. */
  readonly nextAt?: Date | null;
  /** Under the private profile. */
  readonly oprf?: Pick<OprfStatusTracker, 'status' | 'progress' | 'wait' | 'silent' | 'proven'> | null;
  /** Faults of which its log has proof. */
  readonly evidence?: readonly Evidence[];
}

/** The steps of an epoch, in their order. The host tells the first two; outputs tell the others. */
export const PHASES = ['asked', 'gathering', 'agreeing', 'opening', 'sealing', 'sealed'] as const;

/** One of {@link PHASES}. */
export type ProgressPhase = (typeof PHASES)[number];

/** The latest epoch that this process has worked on. */
export interface EpochProgress {
  readonly epoch: number;
  view: number;
  phase: ProgressPhase;
  /** When each phase began, in milliseconds of a monotonic clock. */
  readonly began: Partial<Record<ProgressPhase, number>>;
}

/** Something that a person should know; repeats are counted. */
export interface OperatorNotice {
  readonly level: 'info' | 'warn' | 'error';
  readonly text: string;
  readonly at: Date;
  readonly count: number;
}

/** Traffic with one bank since the process began: bytes of messages, without those of the transport. */
export interface PeerTraffic {
  sent: number;
  received: number;
  refused: number;
  lastReceivedAt: Date | null;
}

/** Most notices of each level that are kept: a flood of warnings does not push an error out. */
export const MAX_NOTICES = 50;
/** Most labels of a counter; further ones are counted as `other`. */
export const MAX_LABELS = 128;
/** Upper bounds, in seconds, of the histogram of epochs. */
export const DURATION_BUCKETS = [0.25, 1, 2.5, 5, 10, 30, 60, 300, 900, 3600, Number.POSITIVE_INFINITY];

function count(counts: Map<string, number>, label: string, times = 1): void {
  const key = counts.has(label) || counts.size < MAX_LABELS ? label : 'other';
  counts.set(key, (counts.get(key) ?? 0) + times);
}

/**
 * What happened in a node, for its metrics and its page. Its memory does not grow with epochs or with what peers send, and it
 * keeps no record and no key. Nothing in it outlives the process.
 */
export class Monitor {
  readonly linkRefusals = new Map<string, number>();
  readonly messageRefusals = new Map<string, number>();
  readonly totals = { sealed: 0, missed: 0, viewChanges: 0, disclosed: 0, info: 0, warn: 0, error: 0 };
  readonly durations = { buckets: DURATION_BUCKETS.map(() => 0), seconds: 0 };
  progress: EpochProgress | null = null;
  readonly #traffic = new Map<string, PeerTraffic>();
  #notices: OperatorNotice[] = [];

  /** @param now milliseconds of a monotonic clock */
  constructor(
    readonly bank: string,
    readonly status: () => NodeStatus,
    readonly now: () => number = () => performance.now(),
  ) {}

  /** Newest first. */
  get notices(): readonly OperatorNotice[] {
    return this.#notices;
  }

  /** Why the node could not take part in an epoch now; empty when it could. */
  get notReadyReasons(): string[] {
    const { failure, notReadyReason, linked, manifest } = this.status();
    const needed = manifest.quorum - 1;
    const few =
      linked.length < needed && `linked to ${linked.length} of the other banks, and a quorum takes ${needed}`;
    return [failure, notReadyReason, few].filter((reason) => typeof reason === 'string');
  }

  /** Of the bank of this name in the manifest. */
  traffic(bank: string): PeerTraffic {
    if (!this.#traffic.has(bank))
      this.#traffic.set(bank, { sent: 0, received: 0, refused: 0, lastReceivedAt: null });
    return this.#traffic.get(bank)!;
  }

  /** A message of so many bytes was handed to the link to a bank, or came from it. */
  message(direction: 'sent' | 'received', bank: string, bytes: number): void {
    const traffic = this.traffic(bank);
    traffic[direction] += bytes;
    if (direction === 'received') traffic.lastReceivedAt = new Date();
  }

  /** The transport refused a connection. @param reason one of a fixed set of words, never an address */
  linkRefused(reason: string, times = 1): void {
    count(this.linkRefusals, reason, times);
  }

  /** Tells the operator, in a sentence without secrets. */
  notice(level: OperatorNotice['level'], sentence: string): void {
    const text = clipped(sentence, 600);
    const before = this.#notices.find((each) => each.level === level && each.text === text);
    const notice = { level, text, at: new Date(), count: (before?.count ?? 0) + 1 };
    let kept = 0;
    this.#notices = [notice, ...this.#notices].filter(
      (each) => each !== before && (each.level !== level || kept++ < MAX_NOTICES),
    );
    this.totals[level]++;
  }

  /** An epoch has reached a phase. Nothing goes back: neither to an earlier phase nor to an earlier epoch. */
  phase(epoch: number, phase: ProgressPhase): void {
    if (!this.progress || epoch > this.progress.epoch) this.progress = { epoch, view: 0, phase, began: {} };
    const { progress } = this;
    if (epoch < progress.epoch || PHASES.indexOf(phase) < PHASES.indexOf(progress.phase)) return;
    progress.phase = phase;
    progress.began[phase] ??= this.now();
  }

  /** Takes every output of the bank, under the manifest that `status` gives. */
  output(event: Output): void {
    const name = (bank: number): string => this.status().manifest.banks[bank]?.id ?? 'unknown';
    switch (event.type) {
      case 'view':
        this.phase(event.epoch, 'agreeing');
        if (this.progress?.epoch === event.epoch) this.progress.view = event.view;
        if (event.view > 0) this.totals.viewChanges++;
        break;
      case 'agreed':
        this.phase(event.epoch, 'opening');
        break;
      case 'reconcile':
        this.phase(event.epoch, 'sealing');
        break;
      case 'sealed':
        this.#sealed(event.epoch, event.outcome !== null);
        break;
      case 'disclosed':
        this.totals.disclosed++;
        break;
      case 'refused':
        this.traffic(name(event.from)).refused++;
        count(this.messageRefusals, event.code);
        break;
      case 'evidence':
        this.notice(
          'error',
          `${name(event.evidence.accused)} is proven faulty: ${evidenceInWords(evidenceName(event.evidence))}.`,
        );
        break;
      case 'suspected':
        this.notice('warn', `${name(event.bank)} is suspected, without proof: ${event.reason}.`);
        break;
      case 'too-different':
        this.notice(
          'warn',
          `The records of ${name(event.bank)} and ours differ on more than ${event.limit} keys: look at both exports.`,
        );
        break;
      case 'amnesia':
        this.notice(
          'error',
          'This bank was shown a signature of its own that its log lacks: an old copy of the log, a second process, or a stolen key.',
        );
        break;
      case 'recovered':
        this.notice('warn', `This bank follows without signing, up to and with epoch ${event.through}.`);
        break;
    }
  }

  #sealed(epoch: number, hasRows: boolean): void {
    this.totals[hasRows ? 'sealed' : 'missed']++;
    this.phase(epoch, 'sealed');
    const began = this.progress?.epoch === epoch ? this.progress.began.agreeing : undefined;
    if (began === undefined) return;
    const seconds = (this.now() - began) / 1000;
    this.durations.seconds += seconds;
    for (const [i, bound] of DURATION_BUCKETS.entries()) if (seconds <= bound) this.durations.buckets[i]!++;
  }
}
