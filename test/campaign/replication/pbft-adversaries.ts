import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { frameEngineMessage } from '../../../src/extensions/replication/core/log/messages.js';
import { isSignedByQuorum } from '../../../src/extensions/replication/core/pbft/checkpoints.js';
import { PBFT_DEFAULTS } from '../../../src/extensions/replication/core/pbft/context.js';
import {
  messageCodec,
  type PbftMessage,
  type PbftNewView,
  type SignedSummary,
  type SummaryProofs,
  type ViewChangeSummary,
} from '../../../src/extensions/replication/core/pbft/messages.js';
import {
  NULL_REQUEST,
  newViewStatement,
  summaryOf,
  viewChangeStatement,
} from '../../../src/extensions/replication/core/pbft/new-view.js';
import { pbft } from '../../../src/extensions/replication/core/pbft/pbft.js';
import {
  digestOf,
  type PbftCertificate,
  PbftCommittee,
  type PbftStatement,
  type PbftVote,
  proofOf,
  statementBytes,
  verifyPbftProof,
} from '../../../src/extensions/replication/core/pbft/statements.js';
import { engineBytes } from '../../../src/extensions/replication/sim/log/adversary.js';
import { Random } from '../../../src/virtual/random.js';
import type { CampaignBehavior } from './campaign-attacker.js';
import type { CampaignAdversary, CampaignContext, CampaignEngine, ReplicationScenario } from './scenario.js';
import { amplifier } from './service-adversaries.js';

/** Forges PBFT messages with the keys of all Byzantine replicas. */
class PbftForger {
  readonly committee: PbftCommittee;

  constructor(readonly context: CampaignContext) {
    this.committee = new PbftCommittee(
      context.index,
      context.scenario.replicas,
      context.keys.get(context.index)!,
    );
  }

  /** Returns a behavior that rewrites engine messages. `change` returns null to keep a message. */
  rewrite(change: (message: PbftMessage, to: number) => readonly PbftMessage[] | null): CampaignBehavior {
    return {
      send: (outbound) => {
        const sent = outbound.to < this.context.scenario.replicas ? engineBytes(outbound.bytes) : null;
        const changed = sent && change(decode(messageCodec, sent), outbound.to);
        return (
          changed?.map((each) => ({
            ...outbound,
            bytes: frameEngineMessage(encode(messageCodec, each)),
          })) ?? [outbound]
        );
      },
    };
  }

  /** Signs in any replica's name. The signature is valid only if that replica is Byzantine. */
  signature(replica: number, statement: PbftStatement): Uint8Array {
    return (this.context.keys.get(replica) ?? this.committee.keys).sign(statementBytes(statement));
  }

  vote(statement: PbftStatement, replica = this.context.index): PbftMessage {
    return { type: 'vote', vote: { ...statement, replica, signature: this.signature(replica, statement) } };
  }

  /** Forges a certificate: with invalid signatures, with its own repeated, or with its own alone. */
  certificate(statement: PbftStatement): PbftCertificate {
    const { index, random } = this.context;
    const names = [...Array(this.committee.quorum).keys()];
    const signers = random.pick([names, names.map(() => index), [index]]);
    return {
      ...statement,
      signers: signers.map((replica) => ({ replica, signature: this.signature(replica, statement) })),
    };
  }

  report(replica: number, view: number, summary: ViewChangeSummary): SignedSummary {
    return { ...summary, replica, signature: this.signature(replica, viewChangeStatement(view, summary)) };
  }
}

/** Picks a window by seed, from the shortest that holds a checkpoint to one that holds many. */
const windowOf = ({ seed, interval }: ReplicationScenario): number =>
  [interval, 2 * interval, interval + 32][seed % 3]!;

const pbftAdversary =
  (behavior: (forger: PbftForger, context: CampaignContext) => CampaignBehavior): CampaignAdversary =>
  (context) =>
    behavior(new PbftForger(context), context);
/** Returns the same statement for a null request, which every backup would accept. */
const nulled = (statement: PbftStatement): PbftStatement => ({
  ...statement,
  digest: digestOf(NULL_REQUEST),
});

/**
 * Proposes and votes one value to some replicas and another to the rest. Sometimes it sends both to one,
 * which may have restarted.
 */
const equivocator = pbftAdversary((forger, { scenario, index, random }) => {
  const misled = new Random(scenario.seed)
    .fork('misled')
    .shuffle([...Array(scenario.replicas).keys()])
    .slice(scenario.replicas >> 1);
  const fickle = random.pick([0, 0.3]);
  return forger.rewrite((message, to) => {
    if (!('vote' in message) || message.vote.replica !== index || message.vote.kind === 'checkpoint')
      return null;
    const told = misled.includes(to) !== random.chance(fickle) ? nulled(message.vote) : message.vote;
    return [told === message.vote ? message : forger.vote(told), forger.vote({ ...told, kind: 'commit' })];
  });
});

/**
 * Lets an index progress as far as possible at only a few replicas, so that the next view must recover what
 * they did.
 */
const halfCommit = pbftAdversary((forger, { scenario, random }) => {
  const [favoured, dark] = random.shuffle([...Array(scenario.replicas).keys()]);
  return forger.rewrite((message, to) => {
    if (message.type === 'certificate' || message.type === 'payload') return [];
    if (!('vote' in message)) return null;
    return to === dark || (message.vote.kind !== 'prepare' && to !== favoured) ? [] : null;
  });
});

/** Leaves gaps as primary, and assigns indexes at the high watermark and far beyond. */
const exhauster = pbftAdversary((forger, { scenario, random }) => {
  const leap = random.pick([1, 3, Math.min(windowOf(scenario) - 1, 20), windowOf(scenario), 2 ** 40]);
  return forger.rewrite((message) => {
    if (message.type === 'payload') return [];
    if (message.type !== 'pre-prepare') return null;
    return [
      { ...message, vote: forger.committee.sign({ ...message.vote, index: message.vote.index + leap }) },
    ];
  });
});

/** Hides what it has prepared, or claims certificates and checkpoints that nobody has signed. */
const falseViewChange = pbftAdversary((forger, { index, random }) =>
  forger.rewrite((message) => {
    if (message.type !== 'view-change' || !message.proofs) return null;
    const {
      view,
      proofs: { checkpoint },
    } = message;
    const next = { view: view - 1, index: (checkpoint?.index ?? 0) + 1, digest: digestOf(NULL_REQUEST) };
    const proofs = random.pick<SummaryProofs>([
      { checkpoint: null, prepared: [] },
      { checkpoint, prepared: [forger.certificate({ ...next, kind: 'prepare' })] },
      { checkpoint: forger.certificate({ ...next, kind: 'checkpoint', view: 0 }), prepared: [] },
    ]);
    return [{ ...message, proofs, signature: forger.report(index, view, summaryOf(proofs)).signature }];
  }),
);

/**
 * Starts its view without the prepared entries, in each way that a backup must detect, and votes for null
 * requests instead.
 */
const falseNewView = pbftAdversary((forger, { index, random }) => {
  const empty = { stable: 0, prepared: [] };
  const falsify = random.pick<(honest: PbftNewView) => Partial<PbftNewView>>([
    () => ({}),
    () => ({ prepared: [] }),
    () => ({ prepared: [], checkpoint: null }),
    ({ prepared }) => ({ prepared: prepared.map((each) => forger.certificate(nulled(each))) }),
    ({ view }) => ({ prepared: [], viewChanges: [forger.report(index, view, empty)] }),
    ({ view, viewChanges }) => ({
      prepared: [],
      viewChanges: viewChanges.map(({ replica }) => forger.report(replica, view, empty)),
    }),
  ]);
  const leads = (view: number): boolean => view > 0 && forger.committee.primary(view) === index;
  return forger.rewrite((message) => {
    if (message.type === 'vote' && leads(message.vote.view)) return [forger.vote(nulled(message.vote))];
    if (message.type !== 'new-view' || !leads(message.view)) return null;
    const forged = { ...message, ...falsify(message) };
    return [{ ...forged, signature: forger.signature(index, newViewStatement(forged)) }];
  });
});

/** Signs checkpoints of states that never existed, and forges certificates for them. */
const falseCheckpoint = pbftAdversary((forger, { random }) =>
  forger.rewrite((message) => {
    if (message.type !== 'vote' || message.vote.kind !== 'checkpoint') return null;
    const other = nulled(message.vote);
    const certificate = forger.certificate({ ...other, index: other.index + random.pick([0, 1, 1000]) });
    return [
      forger.vote(other),
      { type: 'certificate', certificate },
      ...(random.chance(0.2) ? [message] : []),
    ];
  }),
);

/**
 * Claims that something else was committed, by forged certificates, votes in others' names, or substituted
 * payloads.
 */
const falseCommit = pbftAdversary((forger, { scenario, random }) =>
  forger.rewrite((message) => {
    if (message.type === 'payload') return [{ ...message, payload: NULL_REQUEST }];
    if (!('vote' in message) || message.vote.kind !== 'prepare' || random.chance(0.6)) return null;
    const other = nulled({ ...message.vote, kind: 'commit' });
    if (random.chance(0.6)) return [{ type: 'certificate', certificate: forger.certificate(other) }, message];
    return [
      ...Array.from({ length: scenario.replicas }, (_, replica) => forger.vote(other, replica)),
      message,
    ];
  }),
);

/** Always asks for another view, the next or a distant one. */
const agitator = pbftAdversary((forger, { random }) =>
  forger.rewrite((message) =>
    message.type === 'status'
      ? [{ ...message, complains: true, view: message.view + random.pick([0, 0, 5, 2 ** 40]) }]
      : null,
  ),
);

/** Presents as proofs pairs of honest votes that do not conflict or were never signed. */
const slanderer: CampaignAdversary = ({ scenario, random }) => {
  const last = new Map<string, PbftVote>();
  return {
    onMessage(from, heard) {
      const inner = from < scenario.replicas && random.chance(0.3) ? engineBytes(heard) : null;
      const message = inner && unlessRefused(() => decode(messageCodec, inner));
      if (message?.type !== 'vote') return [];
      const { vote } = message;
      const place = `${vote.replica}/${random.pick([vote.kind, vote.index])}`;
      const proof = proofOf(vote, last.get(place) ?? { ...vote, ...nulled(vote) });
      last.set(place, vote);
      return [
        {
          to: random.int(scenario.replicas),
          bytes: frameEngineMessage(encode(messageCodec, { type: 'proof', proof })),
        },
      ];
    },
  };
};

/** The status of a replica that has nothing and asks for everything. */
const NEWCOMER: PbftMessage = {
  type: 'status',
  view: 0,
  active: true,
  complains: false,
  abstains: false,
  stable: 0,
  committed: 0,
  lastViewChange: 0,
  stalled: true,
  helper: true,
};

/** PBFT as campaigns configure it, with its own adversaries. */
export const PBFT: CampaignEngine = {
  isProven: (checkpoint, { replicas }, keys) =>
    isSignedByQuorum(new PbftCommittee(0, replicas, keys), checkpoint),
  create(scenario, _, authenticator) {
    const { pace, window, kept } = scenario;
    return pbft({
      authenticator,
      request: Math.ceil(PBFT_DEFAULTS.request * pace),
      prePrepare: Math.ceil(PBFT_DEFAULTS.prePrepare * pace),
      prepare: Math.ceil(PBFT_DEFAULTS.prepare * pace),
      commit: Math.ceil(PBFT_DEFAULTS.commit * pace),
      viewChange: Math.ceil(PBFT_DEFAULTS.viewChange * pace),
      // Slower than the default, so that views change while the replicas still differ.
      retransmit: Math.max(700, Math.ceil(1500 * pace)),
      window: windowOf(scenario),
      inflight: window,
      kept,
    });
  },
  maxByzantine: maxFaults,
  adversaries: {
    equivocator,
    'half-commit': halfCommit,
    exhauster,
    amplifier: amplifier(() => encode(messageCodec, NEWCOMER)),
    'false-view-change': falseViewChange,
    'false-new-view': falseNewView,
    'false-checkpoint': falseCheckpoint,
    'false-commit': falseCommit,
    agitator,
    slanderer,
  },
  votes(sent, replica) {
    const message = decode(messageCodec, sent);
    if (!('vote' in message) || message.vote.replica !== replica) return [];
    const { kind, view, index, digest } = message.vote;
    return [
      {
        slot: `${kind}/${view}/${index}`,
        value: toHex(digest),
        ...(kind === 'commit' && { settles: index }),
      },
    ];
  },
  convicts: (proof, _, keys) => verifyPbftProof(proof, keys)?.replica ?? null,
};
