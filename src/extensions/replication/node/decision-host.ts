/**
 * Runs one bank's decisions in a process: it signs with the bank's identity key, makes each vote durable
 * before it is sent, and keeps the certificates.
 *
 * The voting protocol is in `../core/decisions`. The host adds two things, because people vote hours apart.
 * Every message carries its question, so a bank learns of a question from the first vote on it. And the host
 * keeps resending votes and certificates in rotation, so a bank that was restarted meanwhile gets them again.
 *
 * One log serves all manifests. A change of manifest is therefore only a restart, and no crash can interrupt
 * it halfway. The host then carries the messages of the handover. Only these request anything, and their
 * answers are rate-limited.
 */

import { join } from 'node:path';
import type { StepEffects } from '../../../consortium/machine/effects.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import {
  bytes,
  type Decoded,
  decode,
  encode,
  list,
  struct,
  u32,
  union,
} from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { ConcordatError, unlessRefused } from '../../../errors/error.js';
import type { Clock } from '../../../host/clock.js';
import {
  Host,
  type HostedStep,
  type MessageInput,
  messageInput,
  type TimerInput,
  type Waiter,
} from '../../../host/host.js';
import { realEnvironment } from '../../../host/real-environment.js';
import { type FileSystem, nodeFileSystem } from '../../../host/storage/file-system.js';
import type { FileLock } from '../../../host/storage/lock.js';
import { LogFile } from '../../../host/storage/log-file.js';
import type { Transport } from '../../../host/transport/transport.js';
import { ownIndex } from '../../../node/epochs/own-keys.js';
import { exists, lockDirectory, type StoreOptions, setAside } from '../../../node/storage/store.js';
import { type Decision, proposeDecision } from '../core/decisions/decision.js';
import { type DecisionDocument, decisionDocument } from '../core/decisions/document.js';
import { MAX_FETCHED } from '../core/decisions/handover.js';
import {
  HandoverExchange,
  messageCodec,
  type QuestionMessage,
  questionMessage,
} from '../core/decisions/handover-exchange.js';
import {
  byzantineRule,
  committeeOf,
  type DecisionTerms,
  type DecisionVoter,
  termsCodec,
} from '../core/decisions/terms.js';
import type {
  DecisionInput,
  DecisionOptions,
  DecisionOutput,
  DecisionResult,
} from '../core/decisions/types.js';
import type { DecisionChoice } from '../core/decisions/votes.js';
import type { SetupOptions } from '../core/setup.js';

/**
 * The options of a {@link DecisionHost}. `rule` and `rounds` must be the same at all banks. With
 * `predecessors`, the rule must always have been `byzantineRule`.
 */
export interface DecisionHostOptions
  extends Omit<SetupOptions, 'pace'>,
    Pick<StoreOptions, 'directory' | 'log' | 'fileSystem' | 'processes'>,
    Pick<DecisionOptions, 'rule' | 'rounds' | 'timeoutMs'> {
  /** Authenticated links to the decision hosts of the other banks. */
  readonly transport: Transport;
  /** The source of timers; `nodeClock` by default. */
  readonly clock?: Clock;
  /** Receives each output with the id of its decision, once it is durable. */
  readonly onOutput?: (output: DecisionOutput & { readonly id: string }) => void;
  /** Called once, with the cause, if the host stops because it cannot write its log. */
  readonly onFailure?: (failure: unknown) => void;
}

/**
 * A bank's vote on a question.
 * @category Replication
 * @experimental
 */
export interface VoteOptions {
  /** The id of the question, 1 to 128 bytes. The first vote binds it to its subject for good. */
  readonly id: string;
  /** The text that the banks sign, up to 4,096 bytes. Use a digest for anything longer. */
  readonly subject: string;
  /** The bank's choice. If an earlier attempt locked the bank to a choice, it votes for that one instead. */
  readonly choice: DecisionChoice;
  /** A justification of up to 256 bytes, which is signed and public. */
  readonly reason?: string | undefined;
  /**
   * The attempt to vote in, from 1. By default it is the latest that this bank or f + 1 banks have reached.
   * A bank has one choice in each attempt, and repeating it signs nothing new.
   */
  readonly attempt?: number | undefined;
  /**
   * States that the bank did not vote on this id before it lost its log. A host that was opened with
   * `log: 'lost'` requires this for its first vote on each id, because it cannot know.
   */
  readonly neverVoted?: boolean | undefined;
}

/**
 * The state of a decision at a running bank. Banks are given by their index in the manifest.
 * @category Replication
 * @experimental
 */
export interface HostedDecision extends DecisionResult {
  /**
   * The latest attempt that f + 1 banks are known to have reached, or 1. If it is above `attempt`, vote in
   * it.
   */
  readonly invited: number;
  /** The bank that first sent the question, as long as nothing binds this bank to it; else null. */
  readonly heardFrom: number | null;
  /**
   * The banks that have yet to hand this question over after a change of members. Until enough of them have,
   * votes are collected, but this bank helps to certify no outcome. The list is empty from then on.
   */
  readonly awaitsHandoverFrom: readonly number[];
}

/** The errors of a {@link DecisionHost}. It also throws `DecisionError`, and its log throws `LogError`. */
export type DecisionHostError =
  /** The bank has voted on another subject under this id, or holds a certificate for one. */
  | { readonly code: 'DECISION_ID_USED'; readonly id: string }
  /** The bank has already voted in this attempt or a later one, namely `attempt`. */
  | { readonly code: 'DECISION_ALREADY_VOTED'; readonly id: string; readonly attempt: number }
  /**
   * The bank has lost its log, so it may have voted on this id before. See {@link VoteOptions.neverVoted}.
   */
  | { readonly code: 'DECISION_VOTES_LOST'; readonly id: string }
  /** The host was closed. */
  | { readonly code: 'DECISIONS_CLOSED' };

/** The number of questions that are remembered for each peer until this bank votes on them. */
export const MAX_QUESTIONS = 2 * MAX_FETCHED;
/** The interval at which votes and certificates are resent in rotation. */
export const ROTATION_MS = 5000;
/** The most undecided questions whose votes are resent in one interval. */
const ROTATED_VOTES = 8;
/** The delay of {@link DecisionHost.resend}, which limits how often a peer can cause it by reconnecting. */
const RESEND_MS = 500;
/** The ids of the host's own timers. The others are named by a digest. */
const RESEND_TIMER = 'resend';
const ROTATION_TIMER = 'rotation';

export const recordCodec = union({
  entries: struct({ terms: termsCodec, entries: list(bytes(1 << 24, 'entry'), 1 << 16) }),
  /** The log replaces one that was lost. */
  lost: struct({}),
  /** The handover from the manifest at this position is complete. */
  handover: struct({ position: u32 }),
});
type LogRecord = Decoded<typeof recordCodec>;

interface Question {
  readonly decision: Decision;
  readonly terms: DecisionTerms;
  /** The digest of the terms, in hexadecimal. */
  readonly key: string;
  /**
   * The peer that the question is charged to while it is only in memory. It is null once this bank has voted
   * or holds a certificate or an earlier manifest's lock. Nothing is written before that, so a
   * peer cannot fill the disk.
   */
  sender: number | null;
  /** The log entries that have not been written yet. */
  readonly unwritten: Uint8Array[];
  /** See {@link HostedDecision.invited}. */
  invited: number;
}

type Input =
  | MessageInput
  | TimerInput
  /** Runs a local request in its turn among the steps. */
  | { readonly type: 'request'; readonly run: () => Step[] };

/** The effects of one step of the decision with this id. */
interface Step extends HostedStep {
  readonly id: string;
  readonly output: readonly DecisionOutput[];
  /** The question whose entries have to be written, if any. */
  readonly question?: Question;
  /** The positions of the manifests whose handover this step completed. */
  readonly completed?: readonly number[];
}

/** One bank's part in the consortium's decisions, with real signatures and a durable log. */
export class DecisionHost {
  readonly #voter: DecisionVoter;
  readonly #host: Host<Input, Step>;
  readonly #questions = new Map<string, Question>();
  readonly #waiters = new Set<Waiter<DecisionDocument> & { id: string }>();
  readonly #exchange: HandoverExchange;
  #isResendDue = false;
  #rotations = 0;
  #closing: Promise<void> | null = null;

  private constructor(
    private readonly options: DecisionHostOptions,
    private readonly file: LogFile,
    private readonly lock: FileLock,
    records: readonly Uint8Array[],
  ) {
    const { manifest, index, secrets, suite, transport, clock } = options;
    const sign = (statement: Uint8Array) => secrets.sign(hash('decision', statement), suite.identity);
    const predecessors = (options.predecessors ?? []).map((each) => committeeOf(each, suite.identity));
    const logged = records.map((each) => decode(recordCodec, each));
    this.#voter = {
      ...committeeOf(manifest, suite.identity),
      predecessors,
      bank: index,
      sign,
      hasLostLog: logged.some(({ type }) => type === 'lost'),
      awaitsHandover: (id, rank) => this.#exchange.awaits(id, rank),
    };
    const completed = logged.flatMap((record) => (record.type === 'handover' ? [record.position] : []));
    this.#exchange = new HandoverExchange(this.#voter, completed, () => [...this.#questions.values()]);
    this.#host = new Host<Input, Step>(
      {
        step: (inputs) => inputs.flatMap((input) => this.#handle(input)),
        write: (steps) => this.#write(steps),
        report: (step) => this.#report(step),
        onFailure: (failure) => {
          this.#stop(failure);
          options.onFailure?.(failure);
        },
      },
      realEnvironment((to, bytes) => transport.send(to, bytes), clock),
    );
    for (const question of restore(this.#voter, logged, options.timeoutMs).map(questionOf)) {
      this.#questions.set(question.key, question);
    }
  }

  /**
   * Locks and restores the log in `directory`, and starts listening.
   * @throws `LogError`, `NODE_KEYS_MISMATCH`, or whatever the transport throws
   */
  static async open(options: DecisionHostOptions): Promise<DecisionHost> {
    const { manifest, index, directory, fileSystem: fs = nodeFileSystem } = options;
    const bank = manifest.banks[index]?.id ?? `#${index}`;
    ownIndex(manifest, bank, options.secrets, options.suite);
    const lock = await lockDirectory(fs, directory, options.processes);
    let file: LogFile | undefined;
    try {
      const log = await openLog(fs, { ...options, bank, manifest: options.predecessors?.[0] ?? manifest });
      file = log.file;
      const host = new DecisionHost(options, file, lock, log.records);
      await host.#start();
      return host;
    } catch (error) {
      await file?.close();
      await lock.release();
      throw error;
    }
  }

  /** Starts listening, and resumes the undecided questions. */
  async #start(): Promise<void> {
    const { manifest, transport } = this.options;
    const receive = this.#host.connect(manifest.size, messageInput);
    await transport.start((from, bytes) => {
      const run = () => [refusal(from, '', 'too many of its messages are waiting')];
      if (receive(from, bytes) === 'full') this.#host.add({ type: 'request', run });
    });
    for (const question of this.#questions.values()) {
      if (!question.decision.result.certificate) {
        this.#host.add({ type: 'request', run: () => [this.#step(question, { type: 'resume' })] });
      }
    }
    this.#host.add({ type: 'request', run: () => this.#continueHandover() });
    this.#host.setTimer(ROTATION_TIMER, ROTATION_MS);
  }

  /** Whether the log replaces one that was lost. */
  get isLost(): boolean {
    return this.#voter.hasLostLog === true;
  }

  /** Resends votes soon, because a peer may have missed them. Calls before then have no further effect. */
  resend(): void {
    if (this.#isResendDue) return;
    this.#isResendDue = true;
    this.#host.setTimer(RESEND_TIMER, RESEND_MS);
  }

  /** @internal Waits until every input received so far has been handled. */
  settled(): Promise<void> {
    return this.#host.settled();
  }

  /**
   * Casts the bank's vote, and returns the decision's state once the vote is durable. The first vote on a
   * question proposes it to the other banks.
   * @throws {@link DecisionHostError}, `DecisionError`, `LogError`
   */
  vote(vote: VoteOptions): Promise<HostedDecision> {
    return this.#request((steps) => this.#vote(vote, steps));
  }

  #vote(vote: VoteOptions, steps: Step[]): HostedDecision {
    const { id, subject, choice, reason = '' } = vote;
    const bound = this.#withId(id).filter(({ sender }) => sender === null);
    const known = bound.find(({ terms }) => terms.subject === subject);
    // An inherited lock makes a question known, but says nothing about this bank's own votes.
    const isFirstVote = !known?.decision.result.certificate && !known?.decision.result.attempt;
    if (isFirstVote && bound.some((other) => other !== known)) {
      throw hostError({ code: 'DECISION_ID_USED', id }, `"${id}" is already the id of another question`);
    }
    if (isFirstVote && this.isLost && vote.neverVoted !== true) {
      throw hostError(
        { code: 'DECISION_VOTES_LOST', id },
        `this bank has lost the log of its votes, and a second vote could prove it faulty; if it has never voted on "${id}", vote with neverVoted`,
      );
    }
    const question = known ?? this.#question(id, subject);
    const { attempt: last, certificate, votes } = question.decision.result;
    const { attempt = question.invited } = vote;
    const own = votes.find((vote) => vote.bank === this.#voter.bank);
    const isRepeated = own?.choice === choice && (vote.attempt ?? Math.max(attempt, last)) === last;
    if (!certificate && !isRepeated) {
      if (attempt <= last && last > 0) {
        throw hostError(
          { code: 'DECISION_ALREADY_VOTED', id, attempt: last },
          `this bank has already voted on "${id}" in attempt ${last}; to vote again, name attempt ${last + 1}`,
        );
      }
      const effects = question.decision.step({ type: 'vote', attempt, choice, reason });
      question.sender = null;
      this.#questions.set(question.key, question);
      steps.push(this.#stepOf(question, effects));
    }
    return this.#stateOf(question);
  }

  #stateOf({ decision, terms, invited, sender }: Question): HostedDecision {
    const { result, rank } = decision;
    const awaitsHandoverFrom = result.certificate ? [] : this.#exchange.handover.awaited(terms.id, rank);
    return { ...result, invited, heardFrom: sender, awaitsHandoverFrom };
  }

  /**
   * Returns the state of a decision, or null for an unknown id. Banks may propose several subjects under one
   * id. It then prefers the certified one, next the one that this bank has voted on, and next one with a
   * lock.
   */
  get(id: string): Promise<HostedDecision | null> {
    return this.#request(() => this.#preferred(id));
  }

  #preferred(id: string): HostedDecision | null {
    const results = this.#withId(id).map((question) => this.#stateOf(question));
    const preferred = results.find((each) => each.certificate) ?? results.find((each) => each.attempt > 0);
    return preferred ?? results.find((each) => each.lockedOn) ?? results[0] ?? null;
  }

  /** Returns the states of all known decisions. `attempt` is 0 in those that this bank has not voted in. */
  list(): Promise<HostedDecision[]> {
    return this.#request(() => [...this.#questions.values()].map((question) => this.#stateOf(question)));
  }

  /**
   * Waits until a decision is approved or rejected, and returns its signed document for `verifyDecision`.
   * Banks that disagree may never get there.
   * @throws the error that stopped the host, or `DECISIONS_CLOSED`
   */
  decided(id: string): Promise<DecisionDocument> {
    return new Promise((resolve, reject) => {
      this.#request((steps) => {
        this.#waiters.add({ id, resolve, reject });
        // The report of this step answers the caller if the certificate exists already.
        steps.push({ ...EMPTY_STEP, id });
      }).catch(reject);
    });
  }

  /** Returns the manifest to which a decision's state refers, and under which its document verifies. */
  manifestOf({ consortiumId }: DecisionResult): Manifest {
    const { manifest, predecessors } = this.options;
    return predecessors?.find((each) => equalBytes(each.consortiumId, consortiumId)) ?? manifest;
  }

  /** Stops listening, and closes the log. */
  close(): Promise<void> {
    this.#stop(hostError({ code: 'DECISIONS_CLOSED' }, 'the decision host is closed'));
    this.#closing ??= this.#host
      .settled()
      .then(() => this.file.shutDown())
      .finally(() => Promise.all([this.lock.release(), this.options.transport.stop()]));
    return this.#closing;
  }

  #withId(id: string): Question[] {
    return [...this.#questions.values()].filter(({ terms }) => terms.id === id);
  }

  /** Returns the known question, or a new one that the caller has to register. */
  #question(id: string, subject: string): Question {
    const { rule, rounds, timeoutMs } = this.options;
    const created = questionOf(proposeDecision(this.#voter, { id, subject, rule, rounds, timeoutMs }));
    return this.#questions.get(created.key) ?? created;
  }

  /**
   * Runs a caller's request in its turn, and returns its result once everything that it reflects is durable.
   * An error of the request concerns only the caller.
   * @param run adds the steps that it takes to its argument
   */
  #request<T>(run: (steps: Step[]) => T): Promise<T> {
    return new Promise((resolve, reject) => {
      let result: T;
      const attempt = (): Step[] => {
        const steps: Step[] = [];
        try {
          result = run(steps);
        } catch (error) {
          reject(error);
        }
        return steps;
      };
      this.#host.call({ type: 'request', run: attempt }).then(() => resolve(result), reject);
    });
  }

  #handle(input: Input): Step[] {
    if (input.type === 'request') return input.run();
    if (input.type === 'message') return this.#receive(input);
    if (input.id === RESEND_TIMER) return [...this.#continueHandover(), ...this.#resendNewest()];
    if (input.id === ROTATION_TIMER) return [...this.#continueHandover(), ...this.#rotate()];
    const question = this.#questions.get(input.id);
    return question ? [this.#step(question, { type: 'timer', id: question.terms.id })] : [];
  }

  #receive({ from, bytes }: MessageInput): Step[] {
    const received = unlessRefused(() => decode(messageCodec, bytes));
    if (!received) return [refusal(from, '', 'the message is malformed')];
    if (received.type === 'question') return [this.#receiveQuestion(from, received)];
    if (received.type === 'request') return [{ ...EMPTY_STEP, send: this.#exchange.answer(from, received) }];
    if (this.#exchange.receive(from, received)) this.resend();
    return [];
  }

  #receiveQuestion(from: number, { id, subject, message }: QuestionMessage): Step {
    const key = toHex(message.subarray(0, 32));
    const question = this.#questions.get(key) ?? unlessRefused(() => this.#question(id, subject));
    if (!question?.decision.isOwn(message)) {
      return refusal(
        from,
        id,
        'the message is malformed, or its sender uses another rule or number of rounds',
      );
    }
    if (!this.#questions.has(question.key)) this.#remember(question, from);
    return this.#step(question, { type: 'message', from, bytes: message });
  }

  #continueHandover(): Step[] {
    return [{ ...EMPTY_STEP, ...this.#exchange.poll() }];
  }

  /** Registers a peer's question. If that peer has too many, its oldest is forgotten. */
  #remember(question: Question, from: number): void {
    const charged = [...this.#questions.values()].filter(({ sender }) => sender === from);
    if (charged.length >= MAX_QUESTIONS) this.#questions.delete(charged[0]!.key);
    question.sender = from;
    this.#questions.set(question.key, question);
  }

  /**
   * Resends the votes on the newest undecided questions. It leaves their timers alone, so that they still
   * time out.
   */
  #resendNewest(): Step[] {
    this.#isResendDue = false;
    return [...this.#questions.values()]
      .filter(({ sender, decision }) => sender === null && !decision.result.certificate)
      .slice(-ROTATED_VOTES)
      .map((question) => ({ ...this.#step(question, { type: 'resume' }), timers: [] }));
  }

  /** Resends one certificate, and the votes on a few questions whose own timers no longer do. */
  #rotate(): Step[] {
    this.#host.setTimer(ROTATION_TIMER, ROTATION_MS);
    this.#exchange.beginInterval();
    const certified: Question[] = [];
    const stalled: Question[] = [];
    for (const question of this.#questions.values()) {
      const { certificate, attempt, outcome } = question.decision.result;
      const isStalled = attempt > 0 ? outcome !== 'pending' : question.decision.rank !== undefined;
      if (certificate) certified.push(question);
      else if (isStalled) stalled.push(question);
    }
    const turn = this.#rotations++;
    const next = (questions: readonly Question[], count: number): Question[] =>
      questions.slice(0, count).map((_, i) => questions[(turn * count + i) % questions.length]!);
    const due = [...next(certified.reverse(), 1), ...next(stalled, ROTATED_VOTES)];
    return due.map((question) => this.#step(question, { type: 'resume' }));
  }

  #step(question: Question, input: DecisionInput): Step {
    return this.#stepOf(question, question.decision.step(input));
  }

  /** Records a decision's effects in its question, and makes its messages and timers name the question. */
  #stepOf(question: Question, { persist, send, timers, output }: StepEffects<DecisionOutput>): Step {
    const { terms, key, unwritten } = question;
    for (const event of output) if (event.type === 'invited') question.invited = event.attempt;
    if (question.decision.rank) question.sender = null;
    unwritten.push(...persist);
    return {
      id: terms.id,
      question,
      send: send.map(({ to, bytes }) => ({ to, bytes: questionMessage(terms, bytes) })),
      timers: timers.map(({ after }) => ({ id: key, after })),
      output,
    };
  }

  /** Writes one record for each question that has new entries, however many steps it took. */
  async #write(steps: readonly Step[]): Promise<void> {
    for (const question of steps.flatMap((step) => step.question ?? [])) {
      const { terms, unwritten } = question;
      const entries = question.sender === null ? unwritten.splice(0) : [];
      if (entries.length > 0) {
        await this.file.append(encode(recordCodec, { type: 'entries', terms, entries }));
      }
    }
    // These come last, because they rely on the quorums above.
    for (const position of steps.flatMap((step) => step.completed ?? [])) {
      await this.file.append(encode(recordCodec, { type: 'handover', position }));
    }
  }

  #report({ id, output }: Step): void {
    for (const event of output) this.options.onOutput?.({ ...event, id });
    for (const waiter of this.#waiters) {
      const result = waiter.id === id ? this.#preferred(id) : null;
      if (!result?.certificate) continue;
      waiter.resolve(decisionDocument(this.manifestOf(result), result));
      this.#waiters.delete(waiter);
    }
  }

  #stop(reason: unknown): void {
    this.#host.stop(reason);
    for (const { reject } of this.#waiters) reject(reason);
    this.#waiters.clear();
  }
}

async function openLog(
  fs: FileSystem,
  { directory, manifest, bank, log = 'existing' }: StoreOptions,
): Promise<{ file: LogFile; records: Uint8Array[] }> {
  const path = join(directory, 'log');
  const identity = { kind: 'decisions', consortiumId: manifest.consortiumId, bank } as const;
  if (log === 'lost') await setAside(fs, directory);
  const records = log === 'lost' ? [encode(recordCodec, { type: 'lost' })] : [];
  const isMissing = log === 'init' && !(await exists(fs, path));
  if (log === 'new' || log === 'lost' || isMissing) {
    return { file: await LogFile.create(fs, path, identity, records), records };
  }
  return { file: (await LogFile.open(fs, path, identity, (record) => records.push(record))).log, records };
}

/** Restores each decision under the terms in its records, whatever rule the host now gives to new ones. */
function restore(voter: DecisionVoter, records: readonly LogRecord[], timeoutMs?: number): Decision[] {
  const logs = new Map<string, { terms: DecisionTerms; log: Uint8Array[] }>();
  // The Byzantine quorum changes with the manifest, and the question stays the same.
  const ruleOf = ({ rule, threshold }: DecisionTerms) =>
    voter.predecessors?.length ? byzantineRule : { name: rule, threshold: () => threshold };
  for (const record of records.filter((each) => each.type === 'entries')) {
    const threshold = ruleOf(record.terms).threshold(voter.size, voter.faults);
    const key = toHex(encode(termsCodec, { ...record.terms, threshold }));
    logs.set(key, { terms: record.terms, log: [...(logs.get(key)?.log ?? []), ...record.entries] });
  }
  return [...logs.values()].map(({ terms, log }) =>
    proposeDecision(voter, { ...terms, rule: ruleOf(terms), log, timeoutMs }),
  );
}

/** A step without effects, which concerns no question. */
const EMPTY_STEP: Step = { id: '', send: [], timers: [], output: [] };

const refusal = (from: number, id: string, reason: string): Step => ({
  ...EMPTY_STEP,
  id,
  output: [{ type: 'refused', from, reason }],
});

const questionOf = (decision: Decision): Question => ({
  decision,
  terms: decision.result.terms,
  key: toHex(decision.digest),
  sender: null,
  unwritten: [],
  invited: 1,
});

const hostError = (detail: DecisionHostError, message: string): ConcordatError<DecisionHostError> =>
  new ConcordatError(detail, message);
