// @ts-check

const SECOND_SIGNATURE = /^second signature:/;

/**
 * Faults in the rules of "Untouched epochs" in docs/reference/protocol.md, and in those by which a restored bank
 * follows the changes of manifest that it has missed.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const lostLogs = [
  {
    name: 'go-touches-nothing',
    fault: 'says go without storing that it has touched the epoch (rule 1)',
    file: 'node/storage/run-store.ts',
    find: 'this.touch(decode(barrierEntryCodec, entry).epoch);',
    replace: '',
    campaign: 'nodes',
    attack: 'a bank that is restored in an open epoch',
    alarm: SECOND_SIGNATURE,
  },
  {
    name: 'consent-touches-nothing',
    fault: 'announces a consent without touching the epoch (rule 1)',
    file: 'protocol/bank/barrier/start-barrier.ts',
    find: '&& !isFirstConsent',
    replace: '',
    campaign: 'lost-logs',
    attack: 'only d has seen a quorum of consents',
    alarm: SECOND_SIGNATURE,
  },
  {
    name: 'touched-epoch-falls',
    fault: 'forgets a touched epoch when it repeats an earlier one (rule 1)',
    file: 'node/storage/run-store.ts',
    find: 'Math.max(epoch, this.touched ?? 0)',
    replace: 'epoch',
    campaign: 'lost-logs',
    attack: 'a restart repeats an earlier epoch',
    alarm: /^untouched:/,
  },
  {
    name: 'touched-epoch-from-log',
    fault: 'takes the epoch of its log, and not of its seals, after losing its state file (rule 2)',
    file: 'node/reconciliation/connected-bank.ts',
    find: 'epoch + ((await store.page(epoch))?.length ?? 0)',
    replace: 'epoch',
    campaign: 'lost-logs',
    attack: 'the one witness is killed',
    alarm: SECOND_SIGNATURE,
  },
  {
    name: 'restored-bank-has-touched-nothing',
    fault: 'calls the epoch after its own abstention untouched (rule 2)',
    file: 'node/epochs/node.ts',
    find: 'bank.abstainsThrough + 1',
    replace: 'bank.abstainsThrough',
    campaign: 'lost-logs',
    attack: 'the go of the one witness outlasts',
    alarm: SECOND_SIGNATURE,
  },
  {
    name: 'old-answer-counts',
    fault: 'believes an answer to another nonce (rule 4)',
    file: 'protocol/bank/sync/untouched.ts',
    find: '&& equalBytes(askingNonce(incarnation), nonce)',
    replace: '',
    campaign: 'lost-logs',
    attack: 'the answers from an earlier loss',
    alarm: SECOND_SIGNATURE,
  },
  {
    name: 'untouched-at-too-few',
    fault: 'signs in an epoch that only n − f − 1 peers call untouched (rule 5)',
    file: 'protocol/bank/sync/untouched.ts',
    find: 'size - faults - 1',
    replace: 'size - faults - 2',
    campaign: 'lost-logs',
    attack: 'only one honest peer has said go',
    alarm: SECOND_SIGNATURE,
  },
  {
    name: 'consent-of-any-epoch',
    fault: 'joins the consensus of an epoch upon consents that were announced in another',
    file: 'protocol/bank/barrier/start-barrier.ts',
    find: 'options.touchesEpochs ? board.banksWith(epoch, () => true) : board.present',
    replace: 'board.present',
    campaign: 'lost-logs',
    attack: 'the consents are those of an earlier epoch',
    alarm: /^untouched:/,
  },
  {
    name: 'successor-forgets-loss',
    fault: 'starts an empty log under a successor although its last one was lost',
    file: 'node/reconciliation/connected-bank.ts',
    find: 'isLost || isRolledBack',
    replace: 'isRolledBack',
    campaign: 'lost-logs',
    attack: 'the backup is older than the manifest',
    alarm: SECOND_SIGNATURE,
  },
  {
    name: 'successor-ignores-rollback',
    fault:
      'starts an empty log under a successor although its last one lacks its own signature on the change',
    file: 'node/reconciliation/connected-bank.ts',
    find: 'isLost || isRolledBack',
    replace: 'isLost',
    campaign: 'lost-logs',
    attack: 'an undeclared snapshot',
    alarm: SECOND_SIGNATURE,
  },
  {
    name: 'latest-change-forwarded',
    fault: 'sends the latest reconfiguration to the keys of every earlier manifest',
    file: 'node/service/reconfiguration.ts',
    find: 'forwardingFrame(successors, consortium.chain.epoch)',
    replace: 'forwardingFrame(successors, reconfigurationEpochs(successors).at(-1)!)',
    campaign: 'lost-logs',
    attack: 'a retired key asks',
    alarm: /^confidentiality:/,
  },
];
