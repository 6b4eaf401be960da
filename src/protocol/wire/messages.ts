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
  /** Leader to all, at the beginning of a view. */
  'new-view': NewViewMessage;
  /** A bank to the leader, in answer to its Open. */
  commitment: CommitmentMessage;
  /** Leader to a bank whose differences the first symbols do not list. */
  'sketch-request': SketchRequestMessage;
  /** That bank to the leader. */
  sketch: SketchPart;
  /** Leader to all. */
  draft: DraftMessage;
  /** Every input to every bank, under one draft. */
  slices: SlicesMessage;
  /** A bank to those that may not have the leader's draft. */
  forward: ForwardMessage;
  /** A bank that a thin draft leaves out to those that show it the draft. */
  'inclusion-request': InclusionRequest;
  /** A bank to the leader whose proposal it may not vote for. */
  refusal: RefusalMessage;
  /** A bank in a draft by its amendment to all others. */
  acknowledgement: AcknowledgementMessage;
  /** Leader to all, when the attesters hold different slices. */
  proposal: ProposalMessage;
  /** Leader of a later view to all, when a value is prepared already. */
  reproposal: ReproposalMessage;
  /** A bank to all others, some of which may have seen another proposal of that slot. */
  'proposal-notice': ProposalNotice;
  /** A bank to all others, one of which may hold a contradiction to it. */
  'signed-statement': SignedStatementMessage;
  /** A bank to the leader, in either phase; among up to 32 banks to the others as well. */
  vote: VoteMessage;
  /** Whoever has one to all, and to a bank that is behind. */
  certificate: CertificateMessage;
  /** A bank to all others. */
  timeout: TimeoutMessage;
  /** A bank to another that may have what it lacks. */
  want: WantMessage;
  /** The answer to a `want` of a draft. */
  'draft-copy': DraftCopyMessage;
  /** A bank to one that holds the records, after agreement. */
  fetch: FetchMessage;
  /** Records that the receiver lacks: unasked, or the answer to a `fetch`. */
  records: RecordsMessage;
  /** A bank to all others, after agreement. */
  release: ReleaseMessage;
  /** A bank to one whose release has not come. */
  'release-request': ReleaseRequestMessage;
  /** A bank that was left out to one that holds the records under U. */
  'common-sketch-request': CommonSketchRequestMessage;
  /** The answer to a `compare`. */
  'common-sketch': CommonSketchMessage;
  /** Executor to the collector, and to executors that may not be able to compute the result. */
  result: ResultMessage;
  /** The collector to all, and whoever has it to a bank that wants it. */
  seal: SealMessage;
  /** Whoever finds a proof of fault to all. */
  evidence: EvidenceMessage;
  /** A bank that was away to all others. */
  'history-request': HistoryRequestMessage;
  /** The answer to a `recall`. */
  'history-response': HistoryResponseMessage;
  /** The answer to a `recall` for an epoch that is not kept any more. */
  pruned: PrunedMessage;
  /** The collector to those whose votes are in its seal, in place of it. */
  'compact-seal': CompactSealMessage;
  /** Every input to every input, under one draft, where proofs are required. */
  proof: ProofMessage;
};

/** Names of all message types, in the order of their tags. */
export type MessageType = keyof MessageTypes;
/** Any message, told apart by `type`. */
export type Message = { [T in MessageType]: { readonly type: T } & MessageTypes[T] }[MessageType];
/** A message of one type. */
export type MessageOf<T extends MessageType> = Extract<Message, { readonly type: T }>;

/** Evidence, and what is said of sealed epochs, belongs to no epoch; everything else does. */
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

/** The epoch a message belongs to. */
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

/** The view a message belongs to, null for those that any view may hear. An Open brings its own view about. */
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
