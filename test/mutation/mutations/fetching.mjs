// @ts-check

/** @type {import('../mutation.js').Mutation[]} */
export const fetching = [
  {
    name: 'fetched-list-not-verified',
    fault: "accepts a fetched list without comparing its root with the seal's",
    file: 'protocol/bank/sync/result-fetcher.ts',
    find: 'equalBytes(root, resultRootOf(seal)) ? list : null',
    replace: 'list',
    campaign: 'fetching',
    attack: 'the only peer sends a false list',
    alarm: /^validity: d stores a result/,
  },
  {
    name: 'fetched-certificate-not-verified',
    fault: 'accepts the certificate of an offer without verifying it',
    file: 'protocol/bank/sync/result-fetcher.ts',
    find: 'unlessRefused(() => checkSeal(manifest, offer.seal, suite))',
    replace: 'true',
    campaign: 'fetching',
    attack: 'the only peer forges a certificate',
    alarm: /^validity: d stores a result/,
  },
  {
    name: 'late-certificate-not-announced',
    fault: 'keeps to itself a certificate that only a Byzantine bank has offered',
    file: 'node/reconciliation/fetching/result-sync.ts',
    find: 'holders.length > faults',
    replace: 'holders.length > 0',
    campaign: 'fetching',
    attack: 'a bank shows its certificate',
    alarm: /^every table: /,
  },
  {
    name: 'fetched-removal-not-doubted',
    fault: 'calls a key removed in a fetched result, although an outage may have voted it out',
    file: 'protocol/model/outcome/removals.ts',
    find: 'mayLackRows: isDoubtful',
    replace: 'mayLackRows: false',
    campaign: 'fetching',
    attack: 'an outage votes out a tied key',
    alarm: /^validity: d calls a tied key removed/,
  },
  {
    name: 'earlier-result-served',
    fault: 'serves the results of earlier manifests to a bank that has joined',
    file: 'node/reconciliation/fetching/own-results.ts',
    find: 'epoch >= this.consortium.chain.epoch',
    replace: 'true',
    furtherEdits: [
      {
        file: 'node/reconciliation/fetching/own-results.ts',
        find: "readSeal(readJson(join(folder, 'seal.json')), this.consortium.manifest)",
        replace:
          "readSeal(readJson(join(folder, 'seal.json')), (epoch < this.consortium.chain.epoch ? this.consortium.previous : this.consortium).manifest)",
      },
      {
        file: 'protocol/bank/sync/result-server.ts',
        find: 'isOfThisManifest ? kept : null',
        replace: 'kept',
      },
    ],
    campaign: 'fetching',
    attack: 'a new bank asks for earlier results',
    alarm: /^privacy: . sends e epoch [01], which their manifest has not decided/,
  },
  {
    name: 'list-served-without-limit',
    fault: 'does not count the bytes of the lists that a peer has drawn',
    file: 'protocol/bank/sync/result-server.ts',
    find: 'this.#charged.set(peer, total);',
    replace: '',
    campaign: 'fetching',
    attack: 'a bank asks for lists without end',
    alarm: /^amplification/,
  },
];
