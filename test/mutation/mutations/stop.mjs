// @ts-check

/**
 * Faults in the eight rules by which banks stop for a successor manifest, in the order of "Stopping" in
 * docs/reference/protocol.md.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const stop = [
  {
    name: 'stop-wanted-without-quorum',
    fault: 'wants to stop although fewer banks than a quorum consent (rule 1)',
    file: 'protocol/bank/barrier/status.ts',
    find: '.length >= this.thresholds.quorum',
    replace: '.length >= this.thresholds.quorum - 1',
    campaign: 'barrier',
    attack: 'too few operators consent',
    alarm: /^consent:/,
  },
  {
    name: 'stop-pauses-views',
    fault: 'pauses its view timers although it wants to stop (rule 2)',
    file: 'protocol/steps/epoch.ts',
    find: 'this.safety.lock !== null || this.context.wantsStop()',
    replace: 'this.safety.lock !== null',
    campaign: 'stop',
    attack: 'the proposals of the first two leaders',
    alarm: /^termination: the banks do not stop/,
  },
  {
    name: 'run-0-offered',
    fault: 'offers the empty claims with which it has joined for a stop (rule 3)',
    file: 'protocol/bank/bank.ts',
    find: 'if (this.#withdrawn.epoch !== epoch) this.#withdrawn = { epoch, run: 0 };',
    replace: 'void epoch;',
    campaign: 'stop',
    attack: 'a leader opens its view',
    alarm: /^validity: a bank commits without records/,
  },
  {
    name: 'stop-lock-ignored',
    fault: 'does not propose STOP again after the consents are withdrawn (rule 4)',
    file: 'protocol/steps/view.ts',
    find: 'locked ? equalBytes(locked.value, STOP) : context.wantsStop()',
    replace: '!locked && context.wantsStop()',
    campaign: 'stop',
    attack: 'the consents are withdrawn after STOP is locked',
    alarm: /^termination: the banks do not stop/,
  },
  {
    name: 'stop-voted-without-consents',
    fault: 'votes for any proposal to stop (rule 5)',
    file: 'protocol/steps/view.ts',
    find: 'validated: context.wantsStop()',
    replace: 'validated: true',
    campaign: 'stop',
    attack: 'a leader proposes to stop although',
    alarm: /^validity: one bank stops the chain/,
  },
  {
    name: 'stop-on-one-claim',
    fault: 'stops because f banks say that they have (rule 6)',
    file: 'protocol/bank/barrier/start-barrier.ts',
    find: '(each) => each.hasStopped).length > thresholds.faults',
    replace: '(each) => each.hasStopped).length >= thresholds.faults',
    campaign: 'barrier',
    attack: 'one bank asks for a run',
    alarm: /^validity:/,
  },
  {
    name: 'successor-signed-after-result',
    fault: 'signs a successor for an epoch whose result it has signed (rule 7)',
    file: 'protocol/effects/write-ahead-log.ts',
    find: "return !this.signed({ type: 'result', epoch, slot: null });",
    replace: 'return true;',
    campaign: 'stop',
    attack: 'a bank is asked to sign a successor after its result',
    alarm: /^exclusion:/,
  },
  {
    name: 'go-despite-stop',
    fault: 'says go first although it wants to stop (rule 8)',
    file: 'protocol/bank/barrier/epoch-gate.ts',
    find: 'isWaitOver && !isWithheld',
    replace: 'isWaitOver',
    campaign: 'barrier',
    attack: 'an epoch is due while a quorum consents',
    alarm: /^termination: the bank says go first/,
  },
];
