// @ts-check

/**
 * Faults that let a Byzantine relay leave out an honest bank.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const linearStart = [
  {
    name: 'aggregate-not-verified',
    fault: 'believes the relay that all banks have taken a step',
    file: 'protocol/barrier/relay.ts',
    find: '!signature || !relay.keys.verify(bytes, signature)',
    replace: '!signature',
    campaign: 'barrier',
    attack: 'the relay calls a bank ready',
    alarm: /^inclusion:/,
  },
  {
    name: 'aggregate-awaited-forever',
    fault: 'does not broadcast if it is denied an aggregate',
    file: 'protocol/barrier/relay.ts',
    find: 'reported.isUnanimous || now.elapsed < reported.deadline',
    replace: 'true',
    campaign: 'barrier',
    attack: 'the relay withholds the aggregate of the wish from this bank',
    alarm: /^inclusion:/,
  },
  {
    name: 'broadcast-not-answered',
    fault: 'keeps reporting to the relay although another bank broadcasts',
    file: 'protocol/barrier/start-barrier.ts',
    find: 'this.relay.onBroadcast(from, status, this.epoch);',
    replace: '',
    campaign: 'barrier',
    attack: 'a bank that was denied an aggregate',
    alarm: /^inclusion:/,
  },
  {
    name: 'delayed-read-not-awaited',
    fault: 'waits only 2Δ longer for a bank whose read the relay has delayed',
    file: 'protocol/barrier/epoch-gate.ts',
    find: 'WITHHELD_WISH_DELTAS = 3',
    replace: 'WITHHELD_WISH_DELTAS = 2',
    campaign: 'barrier',
    attack: 'the relay withholds the aggregate of the wish from another bank',
    alarm: /^inclusion:/,
  },
  {
    name: 'signed-wish-taken-back',
    fault: 'takes back a wish that it has signed',
    file: 'protocol/barrier/epoch-gate.ts',
    find: 'this.ownWish ||= this.signedWish;',
    replace: '{}',
    campaign: 'barrier',
    attack: 'the relay keeps the signed wish of a bank whose clock',
    alarm: /^inclusion:/,
  },
  {
    name: 'signed-wish-forgotten',
    fault: 'forgets a signed wish in a restart',
    file: 'protocol/barrier/epoch-gate.ts',
    find: 'this.signedWish = saved.signedWish;',
    replace: '',
    campaign: 'barrier',
    attack: 'the relay keeps the signed wish of a bank that restarts',
    alarm: /^inclusion:/,
  },
  {
    name: 'partial-draft-without-go',
    fault: 'does not broadcast its status when a draft leaves a bank out',
    file: 'protocol/proposal/inclusion.ts',
    find: "if (omitted.length > 0) outbox.output({ type: 'partial-draft', epoch });",
    replace: '',
    campaign: 'barrier-nodes',
    attack: 'a Byzantine relay withholds the aggregate of ready',
    alarm: /inclusion: epoch \d+ is sealed without/,
  },
];
