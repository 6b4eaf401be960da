import {
  ballotStatement,
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutStatement,
} from '../../../src/consortium/consensus/certificate.js';
import { Consensus } from '../../../src/consortium/consensus/consensus.js';
import type { ConsensusApplication } from '../../../src/consortium/consensus/host.js';
import { attestationTimeout } from '../../../src/consortium/consensus/pacemaker.js';
import { Safety } from '../../../src/consortium/consensus/safety.js';
import { Outbox } from '../../../src/consortium/machine/effects.js';
import { type ChainState, genesisChain, leaderOf } from '../../../src/consortium/manifest/chain.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { lastSlotIndex } from '../../../src/consortium/signing/slot.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import type { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { isConcordatError } from '../../../src/errors/error.js';
import type { Effects, Output } from '../../../src/protocol/effects/effects.js';
import {
  type LogEntry,
  logEntryCodec,
  WriteAheadLog,
} from '../../../src/protocol/effects/write-ahead-log.js';
import type { EpochConsensus } from '../../../src/protocol/model/draft/attestations.js';
import { proposalStatement } from '../../../src/protocol/model/draft/draft.js';
import { type StatementDetector, statementDetector } from '../../../src/protocol/model/evidence/evidence.js';
import type { Evidence } from '../../../src/protocol/model/evidence/format.js';
import { ProposalTracker } from '../../../src/protocol/steps/agree/proposal-tracker.js';
import { EarlyMessages } from '../../../src/protocol/wire/early-messages.js';
import { consensusSender, MessageSender } from '../../../src/protocol/wire/message-sender.js';
import type { EpochMessage, MessageOf } from '../../../src/protocol/wire/messages.js';
import { addressOf, type EpochPosition, routeOf } from '../../../src/protocol/wire/routing.js';

export interface EngineOptions {
  readonly manifest: Manifest;
  readonly suite: Suite;
  readonly secrets: BankSecrets;
  readonly index: number;
  /** Every bank, the leader of view 0 first. */
  readonly schedule: readonly number[];
  /** Returns a 32-byte value to propose when this bank leads and no value must be repeated. */
  readonly value: () => Uint8Array;
  /** The validity predicate. It stands for the checks that attesters make on a draft. */
  readonly valid: (value: Uint8Array) => boolean;
  readonly onDecided: (value: Uint8Array) => void;
  readonly onView: (view: number) => void;
  readonly onEvidence: (evidence: Evidence) => void;
}

const REDRAFT_TIMER = 'redraft';
/**
 * The messages of this campaign. A proposal notice, a signed proposal without contents, stands for the
 * proposal.
 */
export type ConsensusMessage = MessageOf<'new-view' | 'proposal-notice' | 'vote' | 'certificate' | 'timeout'>;

/**
 * Runs the real consensus component, with its safety rules, pacemaker, log and certificates, on opaque
 * values. The application only proposes, checks validity and votes. A leader that makes no progress proposes
 * another value in the next slot of its view, as a real leader does whose draft is not attested.
 */
export class ConsensusCore implements ConsensusApplication {
  readonly #outbox = new Outbox<Output>();
  readonly #courier: MessageSender;
  readonly #wal: WriteAheadLog;
  readonly #detector: StatementDetector;
  readonly #agreement: EpochConsensus;
  readonly #proposals: ProposalTracker;
  readonly #early: EarlyMessages;
  readonly #chain: ChainState;
  /** The values, in hex, that this bank has seen proposed or prepared. */
  readonly #held = new Set<string>();
  #nextIndex = 0;
  /** Whether the new-view message of the current view has arrived. */
  #opened = false;

  /** @param log the write-ahead log to recover from */
  constructor(
    private readonly options: EngineOptions,
    log: readonly Uint8Array[] = [],
  ) {
    const { manifest, suite, secrets, index, schedule } = options;
    this.#chain = { ...genesisChain(manifest), schedule };
    this.#early = new EarlyMessages();
    this.#courier = new MessageSender(manifest.size, index, this.#outbox);
    this.#detector = statementDetector(manifest, suite);
    this.#wal = new WriteAheadLog({
      banks: manifest.size,
      consortiumId: manifest.consortiumId,
      secrets,
      suite,
      outbox: this.#outbox,
    });
    const observe = this.#observe.bind(this);
    this.#proposals = new ProposalTracker({ manifest, suite, chain: this.#chain, observe });
    const safety = new Safety(0, manifest.size, this.#wal);
    const codec = logEntryCodec(manifest.size);
    for (const entry of log.map((each) => decode(codec, each) as LogEntry)) {
      this.#wal.restore(entry);
      safety.restore(entry);
    }
    this.#agreement = new Consensus({
      committee: manifest,
      suite,
      epoch: 0,
      self: index,
      sender: consensusSender(this.#courier, (view) => this.#proposals.last(view)),
      timers: this.#outbox,
      wal: this.#wal,
      safety,
      application: this,
    });
  }

  start(): Effects {
    this.#agreement.start();
    return this.#settle();
  }

  message(from: number, bytes: Uint8Array): Effects {
    this.#guard(() => this.#receive(from, this.#courier.decode(bytes) as ConsensusMessage, bytes));
    return this.#settle();
  }

  timer(id: string): Effects {
    this.#guard(() => this.#agreement.onTimer(id));
    if (id === REDRAFT_TIMER) this.#guard(() => this.#propose());
    return this.#settle();
  }

  // The application's side of consensus.

  leader(view: number): number {
    return leaderOf(this.#chain, view);
  }

  enteredView(view: number, justification: TimeoutCertificate | null): void {
    const { index, onView } = this.options;
    this.#nextIndex = 0;
    this.#opened = false;
    this.#proposals.pruneBefore(view - 1);
    this.#outbox.timer(REDRAFT_TIMER, null);
    onView(view);
    if (justification?.certificate) this.#held.add(toHex(justification.certificate.value));
    if (this.leader(view) !== index) return;
    // The VRF proof and its signature belong to the proposal phase, which this campaign leaves out.
    const proofs = {
      proof: new Uint8Array(80),
      saltProof: new Uint8Array(80),
    };
    const unproven = { seed: new Uint8Array(32), ...proofs, signature: new Uint8Array(64) };
    this.#courier.broadcast({ type: 'new-view', epoch: 0, view, justification, ...unproven });
    this.#guard(() => this.#propose());
  }

  holds(value: Uint8Array): boolean {
    return this.#held.has(toHex(value));
  }

  prepared(): void {}

  decided({ value }: QuorumCertificate): void {
    this.#outbox.timer(REDRAFT_TIMER, null);
    this.options.onDecided(value);
  }

  /** As leader, proposes in the next slot the value that must be repeated, or else a new one. */
  #propose(): void {
    const { manifest, value } = this.options;
    const view = this.#agreement.view;
    if (
      this.#agreement.decision ||
      view < 0 ||
      this.leader(view) !== this.options.index ||
      this.#nextIndex > lastSlotIndex(manifest.faults)
    )
      return;
    const slot = { view, index: this.#nextIndex++ };
    const subject = this.#agreement.justification?.certificate?.value ?? value();
    this.#outbox.timer(REDRAFT_TIMER, attestationTimeout(manifest.parameters.delta));
    const signature = this.#wal.sign(proposalStatement(0, slot, subject));
    this.#agreement.proposeValue(slot, subject);
    this.#courier.broadcast({ type: 'proposal-notice', epoch: 0, slot, subject, signature });
  }

  // Message handling, as in a bank and its epoch.

  get #progress(): EpochPosition {
    const { view, decision } = this.#agreement;
    if (decision) return { view, phase: 'decided' };
    if (view < 0) return { view, phase: 'rejoining' };
    return { view, phase: this.#opened ? 'active' : 'awaiting-new-view' };
  }

  #receive(from: number, message: ConsensusMessage, encoded: Uint8Array): void {
    const known = withContents(message);
    const { action } = routeOf(addressOf(known), this.#chain.epoch, this.#progress);
    if (action === 'buffer') this.#early.add({ from, encoded }, known, this.#chain, this.#progress);
    else if (action === 'handle') this.#deliver(from, message);
  }

  #deliver(from: number, message: ConsensusMessage): void {
    switch (message.type) {
      case 'new-view':
        this.#onOpen(from, message);
        break;
      case 'proposal-notice':
        this.#onProposal(from, message);
        break;
      case 'vote':
        if (!this.#agreement.counts(message)) return;
        this.#observe(from, ballotStatement(message, this.options.manifest.size), message.signature, false);
        this.#agreement.onVote(from, message);
        break;
      case 'certificate':
        this.#agreement.onCertificate(message.certificate, from);
        break;
      case 'timeout': {
        if (message.proposal && !this.#proposals.check(message.proposal, this.#agreement.view)) return;
        const statement = timeoutStatement(0, message.view, message.certificate?.slot ?? null);
        this.#observe(from, statement, message.signature, false);
        this.#agreement.onTimeout(from, message);
        break;
      }
    }
  }

  #onOpen(from: number, message: MessageOf<'new-view'>): void {
    if (this.#agreement.onNewView(from, message)) return;
    if (message.view !== this.#agreement.view) return;
    this.#opened = true;
    this.#agreement.onLeaderAlive();
  }

  #onProposal(from: number, notice: MessageOf<'proposal-notice'>): void {
    const { manifest, valid } = this.options;
    const { slot, subject } = notice;
    const { view } = this.#agreement;
    if (from !== this.leader(view) || slot.view !== view || slot.index > lastSlotIndex(manifest.faults))
      return;
    if (!this.#proposals.check(notice, view) || !this.#proposals.isFirst(slot, subject)) return;
    if (!this.#proposals.markExamined(slot) || !valid(subject)) return;
    this.#held.add(toHex(subject));
    this.#agreement.extend();
    const ballot = { phase: 'prepare', epoch: 0, slot, value: subject, electorate: null } as const;
    const final = Boolean(this.#agreement.justification?.certificate);
    this.#agreement.vote({ ballot, attachment: null, validated: true, final });
    this.#agreement.recheck();
  }

  #observe(
    from: number,
    statement: Parameters<StatementDetector['observe']>[1]['statement'],
    signature: Uint8Array,
    verified: boolean,
  ): void {
    const evidence = this.#detector.observe(from, { statement, signature }, verified);
    if (evidence) this.options.onEvidence(evidence);
  }

  #settle(): Effects {
    for (;;) {
      const own = this.#courier.nextLoopback() as ConsensusMessage | undefined;
      if (own) {
        this.#guard(() => this.#receive(this.options.index, own, this.#courier.encode(own)));
        continue;
      }
      const due = this.#early.take(this.#chain, this.#progress);
      if (!due) return this.#outbox.take();
      this.#guard(() =>
        this.#receive(due.from, this.#courier.decode(due.encoded) as ConsensusMessage, due.encoded),
      );
    }
  }

  /** Ignores a message that is refused with a typed error, as a bank does. */
  #guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!isConcordatError(error)) throw error;
    }
  }
}

/**
 * Returns the form in which an early message is buffered. A notice stands for a full proposal here, so it is
 * buffered as one; a real bank would drop an early notice.
 */
function withContents(message: ConsensusMessage): EpochMessage {
  if (message.type !== 'proposal-notice') return message;
  const { epoch, slot } = message;
  return { ...message, type: 'proposal', header: { epoch, slot } } as unknown as EpochMessage;
}
