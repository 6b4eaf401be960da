import type {
  CertificateMessage,
  ProposalNotice,
  SignedStatementMessage,
  TimeoutMessage,
  VoteMessage,
} from './agreement-messages.js';
import type { ProofMessage } from './proof-messages.js';
import type {
  CommonSketchMessage,
  CommonSketchRequestMessage,
  CompactSealMessage,
  DraftCopyMessage,
  EvidenceMessage,
  FetchMessage,
  HistoryRequestMessage,
  HistoryResponseMessage,
  PrunedMessage,
  RecordsMessage,
  ReleaseMessage,
  ReleaseRequestMessage,
  ResultMessage,
  SealMessage,
  WantMessage,
} from './settling-messages.js';
import type {
  AcknowledgementMessage,
  CommitmentMessage,
  DraftMessage,
  ForwardMessage,
  InclusionRequest,
  NewViewMessage,
  ProposalMessage,
  RefusalMessage,
  ReproposalMessage,
  SketchPart,
  SketchRequestMessage,
  SlicesMessage,
} from './view-messages.js';

/** Every message on the wire, by type. */
export type MessageTypes = {
  /** Leader to all, to start a view. */
  'new-view': NewViewMessage;
  /** A bank to the leader, in answer to `new-view`. */
  commitment: CommitmentMessage;
  /** Leader to a bank whose symbols so far do not decode. */
  'sketch-request': SketchRequestMessage;
  /** A bank to the leader, in answer to `sketch-request`. */
  sketch: SketchPart;
  /** Leader to all. */
  draft: DraftMessage;
  /** Every dealer to every bank, once for each draft. */
  slices: SlicesMessage;
  /** A bank to banks that may not have received the leader's draft. */
  forward: ForwardMessage;
  /** A bank that a partial draft leaves out, to each bank that forwards that draft to it. */
  'inclusion-request': InclusionRequest;
  /** A bank to the leader, when it cannot vote for a proposal. */
  refusal: RefusalMessage;
  /**
   * An input that does not attest, to all if it was included by request and otherwise to the banks that ask.
   */
  acknowledgement: AcknowledgementMessage;
  /** Leader to all, when the attestations list different slices or some are missing. */
  proposal: ProposalMessage;
  /** The leader of a later view to all, when a value is already prepared. */
  reproposal: ReproposalMessage;
  /** A bank to all, when others may have seen a different proposal in the same slot. */
  'proposal-notice': ProposalNotice;
  /** A bank to all, when another may hold a conflicting statement. */
  'signed-statement': SignedStatementMessage;
  /** A bank to the leader. With up to 32 banks, final votes go to all banks. */
  vote: VoteMessage;
  /** Leader to all; any bank to the leader, or to a bank that is behind. */
  certificate: CertificateMessage;
  /** A bank to all others. */
  timeout: TimeoutMessage;
  /** A bank to one that may have the draft or the seal that it lacks. */
  want: WantMessage;
  /** The answer to a `want` for a draft. */
  'draft-copy': DraftCopyMessage;
  /** A bank to one that holds records that it lacks, after the decision. */
  fetch: FetchMessage;
  /** Records that the receiver lacks, pushed without a request or in answer to `fetch`. */
  records: RecordsMessage;
  /** A bank to all others, after the decision. */
  release: ReleaseMessage;
  /** A bank to one whose `release` has not arrived. */
  'release-request': ReleaseRequestMessage;
  /** A bank that was left out, to one that holds the common records. */
  'common-sketch-request': CommonSketchRequestMessage;
  /** The answer to a `common-sketch-request`. */
  'common-sketch': CommonSketchMessage;
  /** Executor to the collector, and to executors that may not be able to compute the result. */
  result: ResultMessage;
  /** The collector to all, and any bank in answer to a `want` for the seal. */
  seal: SealMessage;
  /** A bank that finds evidence of a fault, to all. */
  evidence: EvidenceMessage;
  /** A bank that was offline or lost its log, to other banks. */
  'history-request': HistoryRequestMessage;
  /** The answer to a `history-request`. */
  'history-response': HistoryResponseMessage;
  /** The answer to a `history-request` for an epoch that is no longer stored. */
  pruned: PrunedMessage;
  /** The collector to the signers of its seal, in place of the full seal. */
  'compact-seal': CompactSealMessage;
  /** Every input to every input, once for each draft, if proofs are required. */
  proof: ProofMessage;
};

/** The label of a message type. */
export type MessageType = keyof MessageTypes;
/** Any message, discriminated by `type`. */
export type Message = { [T in MessageType]: { readonly type: T } & MessageTypes[T] }[MessageType];
/** A message of one type. */
export type MessageOf<T extends MessageType> = Extract<Message, { readonly type: T }>;

/** A message that belongs to one epoch: any but evidence and the messages of history sync. */
export type EpochMessage = Exclude<
  Message,
  { type: 'evidence' | 'history-request' | 'history-response' | 'pruned' }
>;

/** Whether a message belongs to an epoch. */
export function isEpochMessage(message: Message): message is EpochMessage {
  const { type } = message;
  return (
    type !== 'evidence' && type !== 'history-request' && type !== 'history-response' && type !== 'pruned'
  );
}

/** Returns the epoch that a message belongs to. */
export function epochOf(message: EpochMessage): number {
  switch (message.type) {
    case 'commitment':
      return message.commitment.epoch;
    case 'draft':
      return message.draft.header.epoch;
    case 'forward':
      return message.draft.draft.header.epoch;
    case 'reproposal':
    case 'draft-copy':
      return message.contents.draft.header.epoch;
    case 'proposal':
      return message.header.epoch;
    case 'signed-statement':
      return message.signed.statement.epoch;
    case 'certificate':
    case 'release':
    case 'compact-seal':
      return message.certificate.epoch;
    case 'seal':
      return message.seal.header.epoch;
    default:
      return message.epoch;
  }
}

/**
 * Returns the view that a message belongs to, or null if it can be handled in any view. A new-view message
 * has null, because it takes the receiver into its view.
 */
export function viewOf(message: EpochMessage): number | null {
  switch (message.type) {
    case 'commitment':
      return message.sketch.view;
    case 'sketch-request':
    case 'sketch':
      return message.view;
    case 'draft':
      return message.draft.header.slot.view;
    case 'slices':
    case 'proof':
    case 'inclusion-request':
    case 'refusal':
    case 'acknowledgement':
    case 'proposal':
    case 'reproposal':
    case 'vote':
      return message.slot.view;
    default:
      return null;
  }
}
