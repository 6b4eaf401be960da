// @ts-check

const SEARCH = /** @type {const} */ ({
  file: 'protocol/finalize/resolver.ts',
  campaign: 'resolution',
  attack: 'anything happens',
});

/** @type {readonly import('../mutation.js').Mutation[]} Faults in the certification of a reconcile function's output. */
export const resolution = [
  {
    ...SEARCH,
    name: 'output-adopted-from-f',
    fault: 'signs an output that only f executors have signed',
    find: 'votes.aggregate(manifest.faults + 1)',
    replace: 'votes.aggregate(manifest.faults)',
    alarm: /^validity: no honest function/,
  },
  {
    ...SEARCH,
    name: 'fetched-output-unchecked',
    fault: 'accepts a fetched output without comparing its digest',
    find: '|| !equalBytes(digestOf(output), claim.digest)',
    replace: '',
    alarm: /^validity: a bank holds other bytes/,
  },
  {
    ...SEARCH,
    name: 'call-not-logged',
    fault: 'calls the reconcile function without logging the call',
    find: "wal.write({ type: 'function-called', epoch: chain.epoch });",
    replace: '',
    alarm: /^calls:/,
  },
  {
    ...SEARCH,
    name: 'output-not-logged',
    fault: 'votes for an output without logging it',
    find: "wal.write({ type: 'resolution-stored', epoch: chain.epoch, claim, output });",
    replace: '',
    alarm: /^availability:/,
  },
  {
    ...SEARCH,
    name: 'resolution-vote-of-anybody',
    fault: 'counts the vote of a bank that is no executor',
    find: '!this.#executors.includes(from) ||',
    replace: '',
    attack: 'a bank that is no executor votes',
    alarm: /^agreement:/,
  },
  {
    name: 'resolution-signers-not-counted',
    fault: 'accepts a seal whose resolution has fewer than 2f + 1 signers',
    file: 'protocol/seal/seal.ts',
    find: 'signers.length < manifest.sealQuorum',
    replace: 'seal.executors.length < manifest.sealQuorum',
    campaign: 'resolution',
    attack: 'a seal comes with a certificate of 2f',
    alarm: /^agreement:/,
  },
  {
    name: 'resolution-of-any-root',
    fault: 'signs a resolution without the root of its seal',
    file: 'protocol/seal/resolution.ts',
    find: 'concatBytes(sealedRoot,',
    replace: 'concatBytes(',
    campaign: 'resolution',
    attack: 'a seal comes with the certificate of another',
    alarm: /^agreement:/,
  },
  {
    name: 'resolution-skipped-for-history',
    fault: "leaves its epoch for a peer's bare seal while the function runs",
    file: 'protocol/sync/epoch-sync.ts',
    find: 'this.host.isResolving()',
    replace: 'false',
    campaign: 'resolution',
    attack: 'a peer serves the bare seal',
    alarm: /^resolution: .*without the function's output/,
  },
];
