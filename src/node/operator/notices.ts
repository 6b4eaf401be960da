/**
 * The notices of the operator page, and the rules by which each one ends. A notice reports either a state,
 * which is *over* when it no longer holds, or an event, which is *past* when it no longer needs attention.
 */

import { clipped } from '../../report/text/printable.js';
import { wallTime } from '../../system/time.js';

/** A message for the operator. Repetitions are merged and counted. */
export interface OperatorNotice {
  readonly level: 'info' | 'warn' | 'error';
  readonly text: string;
  readonly at: Date;
  readonly count: number;
  /** The subject, which selects the rule. A notice without one is an `event`. */
  readonly topic: NoticeTopic | undefined;
  /** The bank whose link the notice is about. It ends when that link works again. */
  readonly peer?: string | null | undefined;
  readonly rule: NoticeRule;
  /** The time at which the notice ended, or null while it lasts. */
  readonly endedAt: Date | null;
}

/** The way in which the notices of a topic end, besides {@link Notices.end}. */
interface NoticeRule {
  /**
   * - `state`: only the code that watches the state ends it.
   * - `session-state`: it also ends when the node reopens its stores and links, and so finds the state anew.
   * - `epoch-event`: it ends when this bank has finished a later epoch, or like an `event`.
   * - `event`: it ends when it has not been repeated for `quietMs`.
   */
  readonly kind: 'state' | 'session-state' | 'epoch-event' | 'event';
  /** The default is a day, or for an error a week, which outlasts a weekend. */
  readonly quietMs?: number;
  /** Whether a notice replaces the lasting one of its topic, whose details it outdates. */
  readonly replaces?: boolean;
}

const DAY_MS = 86_400_000;

const SESSION_STATE: NoticeRule = { kind: 'session-state', replaces: true };
const STATE: NoticeRule = { kind: 'state', replaces: true };
const EPOCH_EVENT: NoticeRule = { kind: 'epoch-event' };
const LATEST_EPOCH_EVENT: NoticeRule = { kind: 'epoch-event', replaces: true };
const EVENT: NoticeRule = { kind: 'event' };

/** The rule of each topic. */
const RULES = {
  'days not selected': STATE,
  'out of service': STATE,
  'records unreadable': STATE,

  abstention: SESSION_STATE,
  'epoch halted': SESSION_STATE,
  'epoch not begun': SESSION_STATE,
  'link missing': { kind: 'session-state' },
  'log failover slow': SESSION_STATE,
  'log stopped': SESSION_STATE,
  'older protocol': SESSION_STATE,
  'OPRF outputs missing': SESSION_STATE,
  'OPRF share missing': SESSION_STATE,
  'records withdrawn': SESSION_STATE,
  'results waiting': { kind: 'session-state' },
  'sealed table not stored': SESSION_STATE,
  'sealed table unavailable': SESSION_STATE,

  'clock jumped': EPOCH_EVENT,
  'disputed keys unresolved': LATEST_EPOCH_EVENT,
  'epoch left to the others': LATEST_EPOCH_EVENT,
  'epochs skipped': EPOCH_EVENT,
  'export collapsed': LATEST_EPOCH_EVENT,
  'export not rewritten': LATEST_EPOCH_EVENT,
  'export notice': EPOCH_EVENT,
  'feed problem': EPOCH_EVENT,
  'incomplete record dropped': EPOCH_EVENT,
  'not compared': EPOCH_EVENT,
  'OPRF budget low': EPOCH_EVENT,
  'OPRF cache damaged': EPOCH_EVENT,
  'OPRF server silent': EPOCH_EVENT,
  'reconcile function cut short': LATEST_EPOCH_EVENT,
  'reconcile function failed': EPOCH_EVENT,
  'reconfiguration refused': EPOCH_EVENT,
  'records late': LATEST_EPOCH_EVENT,
  'scheduled times missed': LATEST_EPOCH_EVENT,
  'stored rows lost': EPOCH_EVENT,
  suspected: EPOCH_EVENT,
  'too-different': EPOCH_EVENT,

  'answers of peers not stored': EVENT,
  'decision contested': EVENT,
  'errors not written': EVENT,
  'link slow': { kind: 'event', quietMs: 60_000 },
  'log evidence': EVENT,
  'old share not erased': EVENT,
  'OPRF answer wrong': EVENT,
  'OPRF counts lost': EVENT,
  'OPRF top-up failed': EVENT,
  'reconfiguration not applied': EVENT,
  'result differs from the seal': EVENT,
  'results not pruned': EVENT,
  'results not written': EVENT,
  'seals not stored': EVENT,
  'second copy': EVENT,
  'successor not taken': EVENT,
  'vote changed': EVENT,
} satisfies Record<string, NoticeRule>;

/**
 * The subject of a notice. Only a topic that has a rule compiles, so a misspelt or reworded one cannot fall
 * back to another rule. An alert is logged under its topic, so renaming one changes the log.
 */
export type NoticeTopic = keyof typeof RULES;

/** Returns whether a notice reports a state, and not an event. */
export const isState = ({ rule }: OperatorNotice): boolean =>
  rule.kind === 'state' || rule.kind === 'session-state';

/** The number of notices kept for each level, so that a flood of warnings does not push out an error. */
export const MAX_NOTICES = 50;

interface KeptNotice extends OperatorNotice {
  /** The latest epoch that the node had worked on. */
  readonly epoch: number;
  /** The monotonic time of the last repetition. */
  readonly since: number;
}

/** A bounded list of notices. Those that have ended stay in it, but no longer ask for attention. */
export class Notices {
  #list: readonly KeptNotice[] = [];

  /** @param now a monotonic clock in milliseconds */
  constructor(private readonly now: () => number) {}

  /** The notices, newest first. */
  get list(): readonly OperatorNotice[] {
    return this.#list.map((notice) => {
      const { rule, level, at, since, endedAt } = notice;
      const { quietMs = level === 'error' ? 7 * DAY_MS : DAY_MS } = rule;
      if (endedAt || isState(notice) || this.now() - since < quietMs) return notice;
      return { ...notice, endedAt: new Date(at.getTime() + quietMs) };
    });
  }

  /**
   * Adds a notice.
   * @param epoch the latest epoch that the node has worked on
   */
  add(given: Pick<OperatorNotice, 'level' | 'text' | 'topic' | 'peer'>, epoch: number): void {
    const { level, topic } = given;
    const rule: NoticeRule = topic ? RULES[topic] : EVENT;
    const text = clipped(given.text, 600);
    const isRepeated = (each: KeptNotice): boolean => each.level === level && each.text === text;
    const isOutdated = (each: KeptNotice): boolean =>
      Boolean(rule.replaces) && each.topic === topic && each.level === level && !each.endedAt;
    const isMerged = (each: KeptNotice): boolean => isRepeated(each) || isOutdated(each);
    const count = this.#list.filter(isMerged).reduce((sum, each) => sum + each.count, 1);

    const at = new Date(wallTime());
    const notice = { ...given, text, rule, at, count, epoch, since: this.now(), endedAt: null };
    const list = [notice, ...this.#list.filter((each) => !isMerged(each))];
    const ofLevel = list.filter((each) => each.level === level);
    const dropped =
      ofLevel.length > MAX_NOTICES && (ofLevel.findLast(({ endedAt }) => endedAt) ?? ofLevel.at(-1));
    this.#list = list.filter((each) => each !== dropped);
  }

  /** Ends the notices on these topics. */
  end(topics: readonly NoticeTopic[]): void {
    this.#endIf(({ topic }) => topic !== undefined && topics.includes(topic));
  }

  /** Ends the notices about the link to a bank. */
  onLinkWorking(bank: string | null): void {
    this.#endIf(({ peer }) => peer === bank);
  }

  /** Ends the events from before an epoch that this bank has finished. */
  onEpochFinished(finished: number): void {
    this.#endIf(({ rule, epoch }) => rule.kind === 'epoch-event' && epoch < finished);
  }

  /** Ends the states that a new session finds anew. */
  onSession(): void {
    this.#endIf(({ rule }) => rule.kind === 'session-state');
  }

  #endIf(isMeant: (notice: KeptNotice) => boolean): void {
    const isEnding = (each: KeptNotice): boolean => !each.endedAt && isMeant(each);
    if (!this.#list.some(isEnding)) return;
    const endedAt = new Date(wallTime());
    this.#list = this.#list.map((each) => (isEnding(each) ? { ...each, endedAt } : each));
  }
}
