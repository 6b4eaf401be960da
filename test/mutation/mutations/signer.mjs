// @ts-check

/**
 * Faults of the signer. The attacks are in test/node/signer/attacks.ts.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const signer = [
  {
    name: 'signer-forgets-signatures',
    fault: 'restarts without its record of signed statements',
    guarantee: 'integrity: it signs conflicting statements',
    edits: [{ file: 'protocol/bank.ts', find: 'this.#wal.restore(entry);', replace: '' }],
    campaign: 'signer',
    attack: 'other records after a restart',
    alarm: /^equivocation:/,
  },
  {
    name: 'signer-forgets-lock',
    fault: 'restarts with its signatures, but without its certificates',
    guarantee: 'agreement: a later view may decide another value',
    edits: [
      {
        file: 'protocol/bank.ts',
        find: 'for (const entry of this.#log) safety.restore(entry);',
        replace: '',
      },
    ],
    campaign: 'signer',
    attack: 'another value in a later view',
    alarm: /^lock:/,
  },
  {
    name: 'signer-certificates-unverified',
    fault: 'accepts a certificate without verifying it',
    guarantee: 'agreement: the host and one bank decide alone',
    edits: [
      {
        file: 'protocol/consensus/consensus.ts',
        find: 'if (!verifyCertificate(this.deps.manifest, this.deps.suite, certificate)) return false;',
        replace: '',
      },
    ],
    campaign: 'signer',
    attack: 'forged certificates',
    alarm: /^forgery:/,
  },
  {
    name: 'signer-sender-unverified',
    fault: 'trusts the host about the sender of a message',
    guarantee: 'the host impersonates all banks',
    edits: [
      {
        file: 'node/signer/envelopes.ts',
        find: '!equalSecrets(mac, sealed.subarray(0, MAC_LENGTH))',
        replace: 'false',
      },
    ],
    campaign: 'signer',
    attack: 'speaking for other banks',
    alarm: /^forgery:/,
  },
  {
    name: 'signer-one-key-both-ways',
    fault: 'has one key for both directions of a link',
    guarantee: "its own messages are reflected as another bank's",
    edits: [
      { file: 'node/signer/envelopes.ts', find: 'uint64(from), uint64(to)', replace: 'uint64(from + to)' },
    ],
    campaign: 'signer',
    attack: 'speaking for other banks',
    alarm: /^forgery:/,
  },
  {
    name: 'signer-accepts-old-answers',
    fault: 'counts confirmations from an earlier run',
    guarantee: 'the host confirms an old record by replay',
    edits: [
      {
        file: 'node/signer/local-signer.ts',
        find: 'if (!equalBytes(incarnation, this.#incarnation)) return;',
        replace: '',
      },
    ],
    campaign: 'signer',
    attack: 'speaking for other banks',
    alarm: /^forgery:/,
  },
  {
    name: 'signer-one-confirmation',
    fault: 'accepts a single confirmation',
    guarantee: 'one Byzantine bank confirms an old record',
    edits: [{ file: 'node/signer/local-signer.ts', find: '>= size - faults - 1', replace: '>= 1' }],
    campaign: 'signer',
    attack: 'speaking for other banks',
    alarm: /^forgery:/,
  },
  {
    name: 'signer-stamps-unverified',
    fault: 'does not check that a stamp is its own',
    guarantee: 'one Byzantine bank stops it permanently',
    edits: [{ file: 'node/signer/local-signer.ts', find: '!this.#envelopes.isOwn(stamp)', replace: 'false' }],
    campaign: 'signer',
    attack: 'speaking for other banks',
    alarm: /^slander:/,
  },
  {
    name: 'signer-ignores-log',
    fault: 'does not check the log against its record',
    guarantee: 'it signs again after its log is wiped',
    edits: [{ file: 'node/signer/local-signer.ts', find: 'position < (recorded ?? 0)', replace: 'false' }],
    campaign: 'signer',
    attack: 'old or wiped files',
    alarm: /^rollback:/,
  },
  {
    name: 'signer-ignores-anchor',
    fault: 'does not check its record against the anchor',
    guarantee: 'it signs again after a backup is restored',
    edits: [
      { file: 'node/signer/record.ts', find: 'decode(u53, anchor.initial) > this.count', replace: 'false' },
    ],
    campaign: 'signer',
    attack: 'old or wiped files',
    alarm: /^rollback:/,
  },
  {
    name: 'signer-counts-unconfirmed',
    fault: 'counts and sends before it is confirmed',
    guarantee: "restarts advance a backup's counter beyond what the banks have seen",
    edits: [
      {
        file: 'node/signer/local-signer.ts',
        find: 'if (this.#failure || !this.confirmed) return;',
        replace: 'if (this.#failure) return;',
      },
    ],
    campaign: 'signer',
    attack: 'a whole machine from a backup',
    alarm: /^rollback:/,
  },
  {
    name: 'signer-forgets-refusal',
    fault: 'does not record that it was proven to be out of date',
    guarantee: 'the host tries again with other banks',
    edits: [{ file: 'node/signer/local-signer.ts', find: 'this.record.superseded = true;', replace: '' }],
    campaign: 'signer',
    attack: 'a whole machine from a backup',
    alarm: /^rollback:/,
  },
  {
    name: 'signer-continues-after-loss',
    fault: 'continues with the old log when its record is lost',
    guarantee: 'it votes where it may already have voted',
    edits: [
      { file: 'node/signer/epoch-service.ts', find: "context.lost ? 'lost' : 'init'", replace: "'init'" },
    ],
    campaign: 'signer',
    attack: 'a whole machine from a backup',
    alarm: /^rollback:/,
  },
  {
    name: 'signer-twin-unreported',
    fault: 'does not tell a signer that another one uses its identity',
    guarantee: 'two signers run forever',
    edits: [
      {
        file: 'node/signer/local-signer.ts',
        find: 'this.#reportSeen(from, stamp.incarnation)',
        replace: 'void 0',
      },
    ],
    campaign: 'signer',
    attack: 'a second signer',
    alarm: /^twin:/,
  },
  {
    name: 'signer-answers-first',
    fault: 'sends while the record and the anchor are still being written',
    guarantee: 'a signature leaves before the anchor covers it',
    edits: [
      {
        file: 'node/signer/local-signer.ts',
        find: 'this.record.count++; await this.record.save();',
        replace: `this.record.count++;
      this.saving = Promise.resolve(this.saving).then(() => this.record.save()).catch(() => {});`,
      },
    ],
    campaign: 'signer',
    attack: 'death before the answer',
    alarm: /^durability:/,
  },
  {
    name: 'signer-any-successor',
    fault: 'signs a reconfiguration to any manifest',
    guarantee: 'the host, not the operator, chooses the successor',
    edits: [
      {
        file: 'node/signer/epoch-service.ts',
        find: 'equalBytes(each.consortiumId, request.successor)',
        replace: 'true',
      },
    ],
    campaign: 'signer',
    attack: 'a successor of its own',
    alarm: /^authority:/,
  },
  {
    name: 'signer-survives-token',
    fault: 'continues after its token has failed',
    guarantee: 'the state machine continues from a half-completed step',
    edits: [
      {
        file: 'node/signer/local-signer.ts',
        find: 'this.#stop(error); throw error;',
        replace: 'throw error;',
      },
    ],
    campaign: 'signer',
    attack: 'a token that fails',
    alarm: /^token:/,
  },
];
