import {
  ballotStatement,
  type QuorumCertificate,
  timeoutStatement,
  VOTE_PHASES,
  type VotePhase,
} from '../../../../src/consortium/consensus/certificate.js';
import type { Voters } from '../../../../src/consortium/consensus/committee.js';
import { statementDigest } from '../../../../src/consortium/signing/statement.js';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { type Codec, decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { unlessRefused } from '../../../../src/errors/error.js';
import {
  type Block,
  type CertifiedBlock,
  digestOf,
  MAX_PAYLOADS,
} from '../../../../src/extensions/replication/core/linear/block.js';
import { type LinearKeys, votersOf } from '../../../../src/extensions/replication/core/linear/context.js';
import {
  type HeightRound,
  type LinearMessage,
  linearCodecs,
} from '../../../../src/extensions/replication/core/linear/messages.js';
import { frameEngineMessage } from '../../../../src/extensions/replication/core/log/messages.js';
import { encodeEntry } from '../../../../src/extensions/replication/core/operations/entry.js';
import { BATCH_WINDOW, signBatch } from '../../../../src/extensions/replication/core/operations/operation.js';
import { engineBytes } from '../../../../src/extensions/replication/sim/log/adversary.js';
import type { OutboundMessage } from '../campaign-attacker.js';
import type { CampaignAdversary, CampaignContext } from '../scenario.js';
import { simulatedKeys, simulatedVote } from './keys.js';

const codecs = new Map<number, Codec<LinearMessage>>();

/** Returns the message codec for this number of replicas. */
export function wireOf(replicas: number): Codec<LinearMessage> {
  if (!codecs.has(replicas)) codecs.set(replicas, linearCodecs(replicas).message);
  return codecs.get(replicas)!;
}

/** Reads and forges messages of the linear engine with the keys of all Byzantine replicas. */
export class LinearForger {
  readonly all: readonly number[];
  readonly voters: Voters;
  readonly #keys: LinearKeys;
  /** The votes collected for the blocks that it proposed without its honest core. */
  readonly #tallies = new Map<string, Map<number, Uint8Array>>();

  constructor(
    private readonly context: Pick<CampaignContext, 'index' | 'keys'>,
    replicas: number,
    manifest = 0,
  ) {
    this.#keys = simulatedKeys(replicas, manifest);
    this.voters = votersOf(this.#keys.manifest);
    this.all = [...this.voters.keys.keys()];
  }

  sign(digest: Uint8Array, replica = this.context.index): Uint8Array {
    return simulatedVote(this.context.keys.get(replica)!, digest);
  }

  /**
   * Returns an equally valid block for the same height. It adds an empty batch of its own bank, under a
   * number that no client reaches.
   */
  rivalOf(block: Block): Block {
    const { index, keys } = this.context;
    const batch = signBatch(
      { bank: index, number: BATCH_WINDOW - 2, atomic: false, operations: [] },
      keys.get(index)!,
    );
    const payloads = [encodeEntry([batch]), ...block.payloads.filter(({ length }) => length > 0)];
    return { ...block, payloads: payloads.slice(0, MAX_PAYLOADS) };
  }

  /** Returns the aggregate signature of all Byzantine replicas. */
  signAll(digest: Uint8Array): Pick<QuorumCertificate, 'signers' | 'signature'> {
    return this.#sum(this.#signatures(digest));
  }

  vote(phase: VotePhase, { height, round }: HeightRound, value: Uint8Array): LinearMessage<'vote'> {
    return {
      type: 'vote',
      phase,
      height,
      round,
      value,
      signature: this.sign(this.#digest(phase, { height, round }, value)),
    };
  }

  /** Returns a certificate of the Byzantine replicas' votes, whether or not they are a quorum. */
  certificate(phase: VotePhase, place: HeightRound, value: Uint8Array): QuorumCertificate {
    const slot = { view: place.round, index: 0 };
    return {
      phase,
      epoch: place.height,
      slot,
      value,
      attested: false,
      ...this.signAll(this.#digest(phase, place, value)),
    };
  }

  timeout({ height, round }: HeightRound, lock: CertifiedBlock | null): LinearMessage<'timeout'> {
    const statement = timeoutStatement(height, round - 1, lock?.certificate.slot ?? null);
    return {
      type: 'timeout',
      height,
      round,
      lock,
      signature: this.sign(statementDigest(this.voters.consortiumId, statement)),
    };
  }

  /** Signs a proposal, whose votes {@link LinearForger.count} then collects. */
  propose(proposal: Omit<LinearMessage<'proposal'>, 'type' | 'signature'>): LinearMessage<'proposal'> {
    const value = digestOf(proposal.block);
    for (const phase of VOTE_PHASES) {
      const digest = this.#digest(phase, proposal, value);
      if (!this.#tallies.has(toHex(digest))) this.#tallies.set(toHex(digest), this.#signatures(digest));
    }
    return { ...proposal, type: 'proposal', signature: this.vote('prepare', proposal, value).signature };
  }

  /** Counts a vote. If it completes a certificate, returns messages that broadcast that. */
  count(from: number, vote: LinearMessage): OutboundMessage[] {
    if (vote.type !== 'vote' || this.#tallies.size === 0 || this.context.keys.has(from)) return [];
    const votes = this.#tallies.get(toHex(this.#digest(vote.phase, vote, vote.value)));
    if (!votes || votes.set(from, vote.signature).size < this.voters.quorum) return [];
    const certificate = { ...this.certificate(vote.phase, vote, vote.value), ...this.#sum(votes) };
    return this.frame(this.all, { type: 'certificate', certificate });
  }

  frame(receivers: readonly number[], message: LinearMessage): OutboundMessage[] {
    const bytes = frameEngineMessage(encode(wireOf(this.all.length), message));
    return receivers.map((to) => ({ to, bytes }));
  }

  /**
   * Decodes the engine message in a frame. Returns null for any other frame, or one that another adversary
   * garbled.
   */
  read(node: number, bytes: Uint8Array): LinearMessage | null {
    const inner = node < this.all.length && engineBytes(bytes);
    return inner ? unlessRefused(() => decode(wireOf(this.all.length), inner)) : null;
  }

  #digest(phase: VotePhase, { height, round }: HeightRound, value: Uint8Array): Uint8Array {
    const ballot = {
      phase,
      epoch: height,
      slot: { view: round % 2 ** 32, index: 0 },
      value,
      electorate: null,
    };
    return statementDigest(this.voters.consortiumId, ballotStatement(ballot, this.voters.size));
  }

  #signatures(digest: Uint8Array): Map<number, Uint8Array> {
    return new Map([...this.context.keys.keys()].map((replica) => [replica, this.sign(digest, replica)]));
  }

  #sum(votes: ReadonlyMap<number, Uint8Array>): Pick<QuorumCertificate, 'signers' | 'signature'> {
    return {
      signers: [...votes.keys()].sort((a, b) => a - b),
      signature: this.#keys.bls.aggregate([...votes.values()]),
    };
  }
}

/** A Byzantine behavior in terms of decoded linear messages. */
export interface LinearBehavior {
  /** Returns the messages to send instead of this one, or null to keep it. */
  send?(message: LinearMessage, to: number): readonly LinearMessage[] | null;
  /** Returns extra messages to send on receiving one. */
  onMessage?(message: LinearMessage, from: number): readonly OutboundMessage[];
}

/** Builds an adversary that drives its own proposals to a decision, if the honest replicas vote for them. */
export const linearAdversary =
  (behavior: (forger: LinearForger, context: CampaignContext) => LinearBehavior): CampaignAdversary =>
  (context) => {
    const forger = new LinearForger(context, context.scenario.replicas, context.scenario.manifest);
    const { send, onMessage } = behavior(forger, context);
    return {
      send(outbound) {
        const message = send && forger.read(outbound.to, outbound.bytes);
        const changed = message && send(message, outbound.to);
        return changed ? changed.flatMap((each) => forger.frame([outbound.to], each)) : [outbound];
      },
      onMessage(from, bytes) {
        const message = forger.read(from, bytes);
        return message ? [...forger.count(from, message), ...(onMessage?.(message, from) ?? [])] : [];
      },
    };
  };
