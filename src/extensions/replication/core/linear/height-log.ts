import type { QuorumCertificate } from '../../../../consortium/consensus/certificate.js';
import type { ConsensusLog, ConsensusLogEntry } from '../../../../consortium/consensus/host.js';
import {
  type Statement,
  type StatementType,
  statementDigest,
} from '../../../../consortium/signing/statement.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { invariant } from '../../../../errors/invariant.js';
import { type Block, isCertificateFor } from './block.js';
import type { LinearContext } from './context.js';
import type { BlockProposal, LinearRecord } from './messages.js';

type HeightRecord = LinearRecord<'proposal' | 'signed' | 'locked'>;

/**
 * The write-ahead log of the height that is being decided. The height's `Safety` rules sign through it, and
 * it holds the signed statements, the lock, and their blocks. A timeout makes everything before it obsolete
 * except the lock, so the log holds at most two blocks however many rounds pass.
 */
export class HeightLog implements ConsensusLog {
  #records: HeightRecord[] = [];

  constructor(private readonly context: LinearContext) {}

  /** The records that this replica must still honor, in the order in which they were written. */
  get records(): readonly HeightRecord[] {
    return this.#records;
  }

  /** Returns the proposal that was accepted in a round. */
  proposal(round: number): BlockProposal | undefined {
    return this.#proposals.find((proposal) => proposal.round === round);
  }

  /** Returns the block that a certificate names, if the log has it. */
  block(certificate: QuorumCertificate): Block | undefined {
    return this.#proposals.find(({ block }) => isCertificateFor(certificate, block))?.block;
  }

  get #proposals(): BlockProposal[] {
    return this.#records.filter((record) => record.type === 'proposal');
  }

  permits(statement: Statement): boolean {
    const earlier = this.signed(statement);
    return !earlier || equalBytes(earlier, statement.body);
  }

  isMuted(): boolean {
    return false;
  }

  signed({ type, slot }: Omit<Statement, 'body'>): Uint8Array | undefined {
    const all = this.#records.filter((record) => record.type === 'signed');
    return all.find(({ statement }) => statement.type === type && statement.slot?.view === slot?.view)
      ?.statement.body;
  }

  signVote(statement: Statement): Uint8Array {
    invariant(this.permits(statement), 'at most one statement is signed for each type and round');
    if (!this.signed(statement)) this.write({ type: 'signed', statement });
    return this.context.sign(statementDigest(this.context.voters.consortiumId, statement));
  }

  /** Recreates the signature that was made for this type and round before a restart, if there was one. */
  signAgain(type: StatementType, height: number, round: number): Uint8Array | undefined {
    const place = { type, epoch: height, slot: { view: round, index: 0 } };
    const body = this.signed(place);
    return body && this.signVote({ ...place, body });
  }

  write(record: HeightRecord | ConsensusLogEntry): void {
    invariant(
      record.type !== 'entered' && record.type !== 'committed',
      'views and decisions outlive a height',
    );
    this.context.write(record);
    this.restore(record);
  }

  /** Applies a record that is already in the log. */
  restore(record: HeightRecord): void {
    if (record.type === 'signed' && record.statement.type === 'timeout') {
      const lock = this.#records.findLast((each) => each.type === 'locked');
      const proposal = lock && this.proposal(lock.certificate.slot.view);
      this.#records = this.#records.filter((each) => each === lock || each === proposal);
    }
    this.#records.push(record);
  }
}
