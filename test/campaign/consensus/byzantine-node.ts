import {
  type Ballot,
  ballotStatement,
  highestSlot,
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutStatement,
} from '../../../src/consortium/consensus/certificate.js';
import { VoteCollector } from '../../../src/consortium/consensus/voting.js';
import type { OutgoingMessage } from '../../../src/consortium/machine/effects.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import type { Slot } from '../../../src/consortium/signing/slot.js';
import { type Statement, statementDigest } from '../../../src/consortium/signing/statement.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { type Codec, decode, encode } from '../../../src/crypto/encoding/encoding.js';
import type { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { proposalStatement } from '../../../src/protocol/model/draft/draft.js';
import { BLS_STATEMENTS } from '../../../src/protocol/model/evidence/signed-statement.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';
import type { Message, MessageOf } from '../../../src/protocol/wire/messages.js';
import type { Random } from '../../../src/virtual/random.js';
import type { ConsensusMessage } from './honest-node.js';

/**
 * The Byzantine banks of a run, acting as one: they share their keys and every message that any of them
 * received.
 */
export class Coalition {
  readonly #codec: Codec<Message>;
  readonly #tallies = new Map<string, VoteCollector>();
  readonly #values: Uint8Array[] = [];
  readonly #certificates: QuorumCertificate[] = [];
  readonly #others = new Map<string, Uint8Array>();
  readonly #conspiracies = new Map<number, boolean>();
  /** Every timeout message received, by view and sender. */
  readonly #timeouts = new Map<number, Map<number, MessageOf<'timeout'>[]>>();

  constructor(
    readonly manifest: Manifest,
    readonly suite: Suite,
    /** The keys of the Byzantine banks, by index. */
    readonly secrets: ReadonlyMap<number, BankSecrets>,
    readonly random: Random,
  ) {
    this.#codec = messageCodec(manifest.size);
  }

  read(bytes: Uint8Array): ConsensusMessage {
    return decode(this.#codec, bytes) as ConsensusMessage;
  }

  bytes(message: ConsensusMessage): Uint8Array {
    return encode(this.#codec, message);
  }

  sign(member: number, statement: Statement): Uint8Array {
    const { bls, identity } = this.secrets.get(member)!;
    const digest = statementDigest(this.manifest.consortiumId, statement);
    return BLS_STATEMENTS.has(statement.type)
      ? this.suite.bls.sign(bls, digest)
      : this.suite.identity.sign(identity, digest);
  }

  /**
   * Records a message that a member received or was about to send. Returns a certificate if it completes one.
   */
  learn(from: number, message: ConsensusMessage): QuorumCertificate | null {
    switch (message.type) {
      case 'proposal-notice':
        this.#values.push(message.subject);
        return null;
      case 'certificate':
        this.#certificates.push(message.certificate);
        return null;
      case 'timeout': {
        if (message.certificate) this.#certificates.push(message.certificate);
        const ofView = this.#timeouts.get(message.view) ?? new Map<number, MessageOf<'timeout'>[]>();
        this.#timeouts.set(message.view, ofView);
        ofView.set(from, [...(ofView.get(from) ?? []), message].slice(-4));
        return null;
      }
      case 'vote':
        return this.#count(from, message);
      case 'new-view':
        return null;
    }
  }

  /** Any value that is known, or one that nobody proposed. */
  value(): Uint8Array {
    const made = this.random.bytes(32);
    return this.#values.length > 0 && this.random.chance(0.7) ? this.random.pick(this.#values) : made;
  }

  /**
   * Whether Byzantine leaders of this view consistently claim that nothing was prepared, and propose another
   * value.
   */
  conspires(view: number): boolean {
    const drawn = this.#conspiracies.get(view) ?? this.random.chance(0.2);
    this.#conspiracies.set(view, drawn);
    return drawn;
  }

  /** Returns the false value that all banks are sent for a slot, so that a quorum may vote for it. */
  other({ view, index }: Slot): Uint8Array {
    const place = `${view}.${index}`;
    const value = this.#others.get(place) ?? this.value();
    this.#others.set(place, value);
    return value;
  }

  /** Picks a prepare certificate to report in this view, or none. Sometimes its slot is forged. */
  reported(view: number): QuorumCertificate | null {
    const known = this.#certificates.filter(({ phase, slot }) => phase === 'prepare' && slot.view <= view);
    if (this.random.chance(0.4) || known.length === 0) return null;
    const picked = this.random.pick(known);
    const slot = { view, index: picked.slot.index + 1 };
    return this.random.chance(0.1) ? { ...picked, slot } : picked;
  }

  certificate(): QuorumCertificate | null {
    return this.#certificates.length > 0 ? this.random.pick(this.#certificates) : null;
  }

  /** Returns every member's votes for a value in a slot, in both phases. */
  votesFor(
    ballot: Pick<Ballot, 'slot' | 'value'>,
  ): { readonly member: number; readonly vote: MessageOf<'vote'> }[] {
    return [...this.secrets.keys()].flatMap((member) =>
      (['prepare', 'commit'] as const).map((phase) => {
        const { slot, value } = ballot;
        const own: Ballot = { phase, epoch: 0, slot, value, electorate: null };
        const signature = this.sign(member, ballotStatement(own, this.manifest.size));
        return { member, vote: { type: 'vote', ...own, holdings: null, signature } };
      }),
    );
  }

  /**
   * Builds a timeout certificate from a random quorum of timeouts, with arbitrary reports from the members.
   * It may lack the quorum certificate of the highest reported slot, which makes it invalid. Returns null
   * without a quorum.
   */
  justification(view: number): TimeoutCertificate | null {
    const { manifest, suite, random, secrets } = this;
    const heard = [...(this.#timeouts.get(view) ?? [])]
      .filter(([bank]) => !secrets.has(bank))
      .map(([bank, variants]) => ({ bank, ...random.pick(variants) }));
    const lies = [...secrets.keys()].map((bank) => {
      const certificate = this.reported(view);
      const signature = this.sign(bank, timeoutStatement(0, view, certificate?.slot ?? null));
      return { bank, certificate, signature };
    });
    const chosen = random
      .shuffle([...heard, ...lies])
      .slice(0, manifest.quorum)
      .sort((a, b) => a.bank - b.bank);
    if (chosen.length < manifest.quorum) return null;
    const highs = chosen.map(({ certificate }) => certificate?.slot ?? null);
    const highest = highestSlot(highs);
    const shown = highest && chosen[highs.indexOf(highest)]!.certificate;
    return {
      epoch: 0,
      view,
      signers: chosen.map(({ bank }) => bank),
      highSlots: highs,
      certificate: this.conspires(view + 1) ? null : shown,
      signature: suite.bls.aggregate(chosen.map(({ signature }) => signature)),
    };
  }

  #count(from: number, vote: MessageOf<'vote'>): QuorumCertificate | null {
    const { phase, slot, value } = vote;
    const name = `${phase}/${slot.view}.${slot.index}/${toHex(value)}`;
    const known = this.#tallies.get(name);
    const tally = known ?? new VoteCollector(this.manifest, this.suite, { phase, epoch: 0, slot, value });
    this.#tallies.set(name, tally);
    if (!known)
      for (const { member, vote: own } of this.votesFor(vote))
        if (own.phase === phase) tally.add(member, own);
    tally.add(from, vote);
    const certificate = tally.certify();
    if (certificate) this.#certificates.push(certificate);
    return certificate;
  }
}

/**
 * Returns the messages that a Byzantine bank sends instead of, and in addition to, those of its honest core.
 */
export function lie(
  coalition: Coalition,
  member: number,
  leader: (view: number) => number,
  heard: { readonly from: number; readonly message: ConsensusMessage } | null,
  outgoing: readonly OutgoingMessage[],
): OutgoingMessage[] {
  const { random, manifest } = coalition;
  const others = [...manifest.banks.keys()].filter((bank) => bank !== member);
  const some = (): number[] => others.filter(() => random.chance(0.5));
  const said: OutgoingMessage[] = [];
  const say = (to: readonly number[], message: ConsensusMessage): void => {
    const bytes = coalition.bytes(message);
    for (const bank of to) said.push({ to: bank, bytes });
  };
  const show = (certificate: QuorumCertificate | null): void => {
    // Mostly send it to the banks that voted for it, so that the others can be sent something else.
    const to = others.filter((bank) => random.chance(certificate?.signers.includes(bank) ? 0.9 : 0.25));
    if (certificate) say(to, { type: 'certificate', certificate });
  };
  if (heard) show(coalition.learn(heard.from, heard.message));
  for (const { to, bytes } of outgoing) {
    const message = coalition.read(bytes);
    show(coalition.learn(member, message));
    if (random.chance(0.15)) continue;
    for (const version of versions(coalition, member, message)) say([to], version);
  }
  if (heard?.message.type === 'proposal-notice') {
    const { slot, subject } = heard.message;
    const value = random.chance(0.8) ? subject : coalition.value();
    for (const { vote } of coalition.votesFor({ slot, value }).filter((each) => each.member === member))
      if (leader(slot.view) !== member) say([leader(slot.view)], vote);
  }
  const old = random.chance(0.1) ? coalition.certificate() : null;
  if (old) say(some(), { type: 'certificate', certificate: old });
  return said;
}

/** Returns the messages for one receiver: the original, a forgery, or both. */
function versions(coalition: Coalition, member: number, message: ConsensusMessage): ConsensusMessage[] {
  const { random } = coalition;
  const conspires = message.type === 'proposal-notice' && coalition.conspires(message.slot.view);
  if (message.type === 'proposal-notice' && (conspires || random.chance(0.5))) {
    const subject = conspires ? coalition.other(message.slot) : coalition.value();
    const signature = coalition.sign(member, proposalStatement(0, message.slot, subject));
    const other = { ...message, subject, signature };
    return !conspires && random.chance(0.2) ? [message, other] : [other];
  }
  if (message.type === 'timeout') {
    const certificate = coalition.reported(message.view);
    const signature = coalition.sign(member, timeoutStatement(0, message.view, certificate?.slot ?? null));
    return [{ ...message, certificate, signature }];
  }
  if (
    message.type === 'new-view' &&
    message.view > 0 &&
    (coalition.conspires(message.view) || random.chance(0.7))
  ) {
    const justification = coalition.justification(message.view - 1);
    return justification ? [{ ...message, justification }] : [message];
  }
  if (message.type === 'vote' && random.chance(0.5)) {
    const value = coalition.value();
    const ballot = { ...message, value };
    return [
      message,
      { ...ballot, signature: coalition.sign(member, ballotStatement(ballot, coalition.manifest.size)) },
    ];
  }
  return [message];
}
