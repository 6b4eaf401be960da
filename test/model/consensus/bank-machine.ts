import type {
  Ballot,
  QuorumCertificate,
  TimeoutCertificate,
  VerifiedCertificate,
  VerifiedTimeouts,
} from '../../../src/consortium/consensus/certificate.js';
import { Safety, type VoteRefusal } from '../../../src/consortium/consensus/safety.js';
import { Outbox } from '../../../src/consortium/machine/effects.js';
import { slotCodec } from '../../../src/consortium/signing/slot.js';
import type { Statement } from '../../../src/consortium/signing/statement.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode, nullable } from '../../../src/crypto/encoding/encoding.js';
import { BankSecrets } from '../../../src/crypto/keys/keys.js';
import {
  type LogEntry,
  logEntryCodec,
  WriteAheadLog,
} from '../../../src/protocol/effects/write-ahead-log.js';
import { type Space, VALUES } from './bounds.js';
import type { Call, Justification } from './call.js';
import type { Removal } from './removals.js';

const EPOCH = 0;
const digests = [...VALUES].map((_, value) => new Uint8Array(32).fill(value));
/** Signs with zeros. The model reads what was signed from the log, and never looks at a signature. */
const suite = { bls: { sign: () => new Uint8Array(96) } } as unknown as Suite;
const secret = new Uint8Array(32);
const secrets = new BankSecrets({
  bls: secret,
  identity: secret,
  vrf: secret,
  x25519: secret,
  vault: secret,
});

/** The state of one honest bank: its write-ahead log, and values derived from the log. */
export interface BankState {
  readonly id: number;
  /** The entries that the rules depend on: the lock, then all signed statements in a canonical order. */
  readonly log: readonly LogEntry[];
  /** The bank's prepare votes, as a mask of {@link Space.bit}. */
  readonly prepared: number;
  readonly committed: number;
  /**
   * The position of the slot that the bank's timeout reports, by view. It is −1 if the timeout reports none,
   * and undefined if there is no timeout.
   */
  readonly timeouts: readonly (number | undefined)[];
  /** The position of the slot of the bank's lock, or −1 if it has none. */
  readonly lock: number;
}

/**
 * The state machine of one honest bank, built on demand from the protocol's own code. For each call, a {@link
 * Safety} and a {@link WriteAheadLog} are restored from the bank's log, as after a restart, and the entries
 * that they write give the next state. Transitions are memoised.
 */
export class BankMachine {
  readonly #known: BankState[] = [];
  readonly #byName = new Map<string, BankState>();
  readonly #steps: Map<Call, BankState | VoteRefusal>[] = [];
  readonly #codec = logEntryCodec(1);
  readonly initial: BankState;

  constructor(
    readonly space: Space,
    private readonly removal: Removal | null = null,
  ) {
    this.initial = this.#intern([]);
  }

  /** The number of states found so far. */
  get size(): number {
    return this.#known.length;
  }

  /** All states found so far. */
  get all(): readonly BankState[] {
    return this.#known;
  }

  get(id: number): BankState {
    return this.#known[id]!;
  }

  /** Returns the state of a bank that has this log. */
  fromLog(log: readonly LogEntry[]): BankState {
    return this.#intern(log);
  }

  /**
   * Returns the state after a call, or the reason for its refusal. The result is memoised by the identity of
   * the call object.
   */
  apply(bankState: BankState, call: Call): BankState | VoteRefusal {
    const steps = this.#steps[bankState.id]!;
    let next = steps.get(call);
    if (next === undefined) {
      next = this.#apply(bankState, call);
      steps.set(call, next);
    }
    return next;
  }

  #apply(bankState: BankState, call: Call): BankState | VoteRefusal {
    const { removal } = this;
    const outbox = new Outbox();
    const wal = new WriteAheadLog({ banks: 1, consortiumId: secret, secrets, suite, outbox });
    const safety = new Safety(EPOCH, 1, wal);
    for (const entry of bankState.log) {
      if (!removal?.withoutWal) wal.restore(entry);
      if (!removal?.hides?.(entry, call)) safety.restore(entry);
    }
    const result = callSafety(safety, removal?.rewritesCall?.(call) ?? call);
    if (typeof result === 'string') return result;
    const written = outbox.take().persist.map((bytes) => decode(this.#codec, bytes) as LogEntry);
    const kept = written.filter((entry) => !removal?.drops?.(entry, call));
    return kept.length === 0 ? bankState : this.#intern([...bankState.log, ...kept]);
  }

  /**
   * Returns the one state for a log, ignoring what no rule reads: older locks, and the order in which
   * statements were signed.
   */
  #intern(log: readonly LogEntry[]): BankState {
    const lock = log.findLast((entry) => entry.type === 'locked');
    const signed = log.flatMap((entry) => (entry.type === 'signed' ? [entry] : []));
    const named = signed.map((entry) => ({ entry, name: keyOfStatement(entry.statement) }));
    const once = [...new Map(named.map((each) => [each.name, each])).values()];
    once.sort((a, b) => (a.name < b.name ? -1 : 1));
    const held = lock ? `${this.space.order(lock.certificate.slot)}/${lock.certificate.value[0]} ` : '';
    const name = held + once.map((each) => each.name).join(' ');
    const known = this.#byName.get(name);
    if (known) return known;
    const canonical = [...(lock ? [lock] : []), ...once.map(({ entry }) => entry)];
    const bankState = this.#read(canonical, lock ? this.space.order(lock.certificate.slot) : -1);
    this.#known.push(bankState);
    this.#byName.set(name, bankState);
    this.#steps.push(new Map());
    return bankState;
  }

  #read(log: readonly LogEntry[], lock: number): BankState {
    const masks = { prepare: 0, commit: 0 };
    const timeouts: (number | undefined)[] = [];
    for (const entry of log) {
      if (entry.type !== 'signed') continue;
      const { type, slot, body } = entry.statement;
      if (type === 'timeout') {
        const high = decode(nullable(slotCodec), body);
        timeouts[slot!.view] = high ? this.space.order(high) : -1;
      } else masks[type as 'prepare' | 'commit'] |= this.space.bit(slot!, body[0]!);
    }
    return {
      id: this.#known.length,
      log,
      prepared: masks.prepare,
      committed: masks.commit,
      timeouts,
      lock,
    };
  }
}

/** Makes a call to the safety rules. `hold` only updates the lock, so it cannot be refused. */
function callSafety(safety: Safety, call: Call): Uint8Array | VoteRefusal {
  switch (call.act) {
    case 'prepare': {
      const electorate = call.attested === 'itself' ? [0] : null;
      const ballot: Ballot = {
        phase: 'prepare',
        epoch: EPOCH,
        slot: call.slot,
        value: digests[call.value]!,
        electorate,
      };
      return safety.prepare(
        ballot,
        call.justification && (timeoutCertificateOf(call.justification) as VerifiedTimeouts),
        call.attested === 'by all inputs',
      );
    }
    case 'commit':
      return safety.commit(certificateOf(call) as VerifiedCertificate);
    case 'hold':
      safety.updateLock(certificateOf(call) as VerifiedCertificate);
      return new Uint8Array(96);
    case 'timeout':
      return safety.abandon(call.view);
  }
}

const certificateOf = ({ slot, value }: Pick<Ballot, 'slot'> & { value: number }): QuorumCertificate => ({
  phase: 'prepare',
  epoch: EPOCH,
  slot,
  value: digests[value]!,
  attested: false,
  signers: [0],
  signature: new Uint8Array(96),
});

/**
 * Builds a timeout certificate. The slot of its prepare certificate is arbitrary, because the safety rules
 * read only the value.
 */
const timeoutCertificateOf = ({ view, value }: Justification): TimeoutCertificate => ({
  epoch: EPOCH,
  view,
  signers: [0],
  highSlots: [null],
  certificate: value === null ? null : certificateOf({ slot: { view, index: 0 }, value }),
  signature: new Uint8Array(96),
});

function keyOfStatement({ type, slot, body }: Statement): string {
  return `${type}/${toHex(encode(slotCodec, slot!))}/${type === 'timeout' ? toHex(body) : `${body[0]}${body[32]}`}`;
}
