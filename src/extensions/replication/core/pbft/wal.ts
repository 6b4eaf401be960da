import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import {
  type Codec,
  type Decoded,
  decode,
  encode,
  nullable,
  struct,
  union,
  varint,
} from '../../../../crypto/encoding/encoding.js';
import { getOrInsert } from '../../../../data/maps.js';
import { unlessRefused } from '../../../../errors/error.js';
import { throwCorruptLog } from '../engine/engine.js';
import { payloadCodec, signedNewViewCodec, type VerifiedNewView } from './messages.js';
import {
  certificateCodec,
  digestOf,
  type PbftStatement,
  type VerifiedPbftCertificate,
  type VerifiedPbftVote,
  voteCodec,
} from './statements.js';

/** A statement, with the payload whose digest it names. */
export interface WithPayload<S extends PbftStatement> {
  readonly statement: S;
  readonly payload: Uint8Array;
}

/** The durable state of one index. It holds at most three payloads, however many views pass. */
interface PbftSlot {
  /** This replica's latest prepare. */
  accepted?: WithPayload<VerifiedPbftVote>;
  /** The prepare certificate on which this replica last sent a commit. */
  prepared?: WithPayload<VerifiedPbftCertificate>;
  /** The commit certificate. */
  decided?: WithPayload<VerifiedPbftCertificate>;
}

/**
 * Encodes a logged statement. `payload` is null if the slot already has it, so each payload is written once.
 */
const storedCodec = <S>(statement: Codec<S>) => struct({ statement, payload: nullable(payloadCodec) });
/** Only verified certificates can be written to the log, so they are not verified again when it is read. */
const verifiedCodec = certificateCodec as Codec<VerifiedPbftCertificate>;
export const recordCodec = union({
  /** The replica no longer votes in any view before this one. */
  left: struct({ view: varint }),
  /** The replica has entered the view that this new-view message starts. */
  entered: struct({ newView: signedNewViewCodec as Codec<VerifiedNewView> }),
  stable: struct({ certificate: verifiedCodec }),
  accepted: storedCodec(voteCodec as Codec<VerifiedPbftVote>),
  prepared: storedCodec(verifiedCodec),
  decided: storedCodec(verifiedCodec),
  /** The replica lost its log, and votes in no view before `before`; null while that view is unknown. */
  abstains: struct({ before: nullable(varint) }),
});
type PbftRecord = Decoded<typeof recordCodec>;

/**
 * The records that need no sync. A quorum has durably prepared a decided payload, and signed a stable
 * checkpoint whose state it holds, so a replica that loses such a record learns it again.
 */
const RECOVERABLE: ReadonlySet<PbftRecord['type']> = new Set(['decided', 'stable']);

/**
 * PBFT's write-ahead log, and the durable state that it describes. The state changes only through records, so
 * any prefix of the log is a state that the replica could have been in.
 */
export class PbftWal {
  view = 0;
  /** The message that started the current view; null in view 0 and during a view change. */
  newView: VerifiedNewView | null = null;
  checkpoint: VerifiedPbftCertificate | null = null;
  /** The first view in which this replica may vote: 0 unless it lost its log, and null while it abstains. */
  firstView: number | null = 0;
  /** The slots above the stable checkpoint, by index. */
  readonly slots = new Map<number, PbftSlot>();

  /** @throws `EngineError` `ENGINE_LOG_CORRUPT` */
  constructor(
    log: readonly Uint8Array[],
    private readonly persist: (record: Uint8Array, mustSync: boolean) => void,
    private readonly base = 0,
  ) {
    for (const [entry, stored] of log.entries()) {
      const record = unlessRefused(() => decode(recordCodec, stored));
      const reason = record ? this.#faultOf(record) : 'it does not decode';
      if (reason) throwCorruptLog(entry, reason);
      this.#apply(record!);
    }
  }

  /** Whether the current view has started here. A replica votes only then. */
  get active(): boolean {
    return this.view === 0 || this.newView !== null;
  }

  /** Whether this replica lost its log and has not rejoined yet. It then signs only checkpoints. */
  get abstains(): boolean {
    return this.firstView === null;
  }

  /** Whether this replica may propose, prepare and commit in the current view, once that has started. */
  get mayVote(): boolean {
    return this.firstView !== null && this.view >= this.firstView;
  }

  /** The low watermark. */
  get stable(): number {
    return this.checkpoint?.index ?? this.base;
  }

  /** Returns the payload with this digest, if the slot at this index holds it. */
  payload({ index, digest }: Pick<PbftStatement, 'index' | 'digest'>): Uint8Array | undefined {
    const slot = this.slots.get(index);
    return [slot?.accepted, slot?.prepared, slot?.decided].find(
      (held) => held && equalBytes(held.statement.digest, digest),
    )?.payload;
  }

  write(record: PbftRecord): void {
    const known = 'statement' in record && this.payload(record.statement);
    this.persist(
      encode(recordCodec, known ? { ...record, payload: null } : record),
      !RECOVERABLE.has(record.type),
    );
    this.#apply(record);
  }

  /** Returns the shortest log that restores this state. */
  compact(): Uint8Array[] {
    const log: Uint8Array[] = [];
    const copy = new PbftWal([], (record) => log.push(record), this.base);
    if (this.firstView !== 0) copy.write({ type: 'abstains', before: this.firstView });
    if (this.checkpoint) copy.write({ type: 'stable', certificate: this.checkpoint });
    copy.write(this.newView ? { type: 'entered', newView: this.newView } : { type: 'left', view: this.view });
    for (const { accepted, prepared, decided } of this.slots.values()) {
      if (accepted) copy.write({ type: 'accepted', ...accepted });
      if (prepared) copy.write({ type: 'prepared', ...prepared });
      if (decided) copy.write({ type: 'decided', ...decided });
    }
    return log;
  }

  /** Returns the reason why a replayed record cannot follow the earlier ones, or null. */
  #faultOf(record: PbftRecord): string | null {
    if (record.type === 'abstains') return null;
    if (record.type === 'stable') {
      return record.certificate.index > this.stable ? null : 'the checkpoint goes back';
    }
    if (record.type === 'left' || record.type === 'entered') {
      return (record.type === 'left' ? record : record.newView).view >= this.view
        ? null
        : 'the view goes back';
    }
    const { statement, payload } = record;
    if (statement.index <= this.stable) return 'it is before the checkpoint';
    const fits = payload ? equalBytes(digestOf(payload), statement.digest) : this.payload(statement);
    return fits ? null : 'its payload is missing or does not match';
  }

  #apply(record: PbftRecord): void {
    if (record.type === 'left') {
      this.view = record.view;
      this.newView = null;
    } else if (record.type === 'entered') {
      this.view = record.newView.view;
      this.newView = record.newView;
    } else if (record.type === 'abstains') {
      this.firstView = record.before;
    } else if (record.type === 'stable') {
      this.checkpoint = record.certificate;
      for (const index of this.slots.keys()) if (index <= this.stable) this.slots.delete(index);
    } else {
      const payload = this.payload(record.statement) ?? record.payload!;
      const slot = getOrInsert(this.slots, record.statement.index, () => ({}));
      if (record.type === 'accepted') slot.accepted = { statement: record.statement, payload };
      else slot[record.type] = { statement: record.statement, payload };
    }
  }
}
