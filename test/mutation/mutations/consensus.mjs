// @ts-check

/**
 * Faults in the voting rules and the view change of consensus.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const consensus = [
  {
    name: 'vote-before-persist',
    fault: 'sends a signed message one step before it writes it to the log',
    guarantee: 'integrity: an honest bank contradicts itself after a crash',
    edits: [
      {
        file: 'consortium/machine/effects.ts',
        find: '#persist: Uint8Array[] = [];',
        replace: '#persist: Uint8Array[] = []; #before: Uint8Array[] = [];',
      },
      {
        file: 'consortium/machine/effects.ts',
        find: 'const effects = { persist: this.#persist, send',
        replace: 'const effects = { persist: this.#before, send',
      },
      {
        file: 'consortium/machine/effects.ts',
        find: 'this.#persist = [];',
        replace: 'this.#before = this.#persist; this.#persist = [];',
      },
    ],
    campaign: 'consensus',
    settings: { harsh: true, crashes: 12 },
    alarm: /^integrity: .*contradicts itself/,
  },
  {
    name: 'vote-not-persisted',
    fault: 'signs without writing to the log',
    guarantee: 'integrity: an honest bank contradicts itself after a crash',
    edits: [
      {
        file: 'protocol/wire/write-ahead-log.ts',
        find: `this.options.outbox.persist(encode(this.#codec, { type: 'signed', statement }));
      this.#remember(statement);`,
        replace: 'this.#remember(statement);',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^integrity: .*contradicts itself/,
  },
  {
    name: 'log-not-restored',
    fault: 'forgets its votes in a restart, and so may sign conflicting ones',
    guarantee: 'integrity: an honest bank contradicts itself after a crash',
    edits: [
      {
        file: 'protocol/wire/write-ahead-log.ts',
        find: "if (entry.type === 'signed') this.#remember(entry.statement);",
        replace: '',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^integrity:/,
  },
  {
    name: 'host-sends-before-writing',
    fault: 'sends the messages of a batch before it writes the batch',
    guarantee: 'integrity: a restarted bank contradicts what it has sent, and is accused',
    edits: [
      {
        file: 'host/host.ts',
        find: 'const written =',
        replace:
          'for (const { send } of steps) for (const { to, bytes } of send.splice(0)) this.environment.send(to, bytes); const written =',
      },
    ],
    campaign: 'consensus',
    settings: { harsh: true, crashes: 12 },
    alarm: /^integrity: \d+ accuses honest/,
  },
  {
    name: 'lock-not-persisted',
    fault: 'keeps its lock in memory only',
    guarantee: 'agreement: a restarted bank votes against a value that it helped to decide',
    edits: [
      {
        file: 'consortium/consensus/safety.ts',
        find: "this.wal.write({ type: 'locked', certificate });",
        replace: '',
      },
    ],
    campaign: 'consensus',
    settings: { harsh: true, crashes: 12 },
    alarm: /^agreement:/,
  },
  {
    name: 'lock-bypassed',
    fault: 'votes against a prepare certificate that it holds from the same view',
    guarantee: 'agreement: a later slot prepares a value other than the decided one',
    edits: [
      {
        file: 'consortium/consensus/safety.ts',
        find: "if (this.#lock?.slot.view === slot.view && !equalBytes(this.#lock.value, value)) return 'against-lock';",
        replace: '',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^agreement: .*decided otherwise/,
  },
  {
    name: 'justification-bypassed',
    fault: "votes for any value, even if the previous view's timeout certificate requires a particular one",
    guarantee: 'agreement: a later view decides another value',
    edits: [
      {
        file: 'consortium/consensus/safety.ts',
        find: "if (required && !equalBytes(required.value, value)) return 'against-justification';",
        replace: '',
      },
    ],
    campaign: 'consensus',
    settings: { isolated: true },
    alarm: /^agreement:/,
  },
  {
    name: 'quorum-of-2f',
    fault: 'accepts 2f votes as a quorum',
    guarantee: 'agreement: two quorums share no honest bank',
    edits: [
      {
        file: 'consortium/manifest/quorum.ts',
        find: 'return Math.ceil((banks + faults + 1) / 2);',
        replace: 'return Math.max(1, 2 * faults);',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^agreement:/,
  },
  {
    name: 'quorum-of-half',
    fault: 'accepts half of the banks as a quorum',
    guarantee: 'agreement: two quorums share no honest bank',
    edits: [
      {
        file: 'consortium/manifest/quorum.ts',
        find: 'return Math.ceil((banks + faults + 1) / 2);',
        replace: 'return Math.ceil(banks / 2);',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^agreement:/,
  },
  {
    name: 'first-phase-after-later-slot',
    fault: 'signs a prepare vote in a slot below one in which it has signed',
    guarantee: 'agreement: later slots are not bound by what earlier ones prepared',
    edits: [
      {
        file: 'consortium/consensus/safety.ts',
        find: "if (this.#highestSigned && compareSlots(slot, this.#highestSigned) <= 0) return 'slot-passed';",
        replace: '',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^agreement:/,
  },
  {
    name: 'second-phase-after-later-slot',
    fault: 'signs a commit vote in a slot below one in which it has signed',
    guarantee: 'agreement: two slots of a view decide different values',
    edits: [
      {
        file: 'consortium/consensus/safety.ts',
        find: "if (this.#highestSigned && compareSlots(slot, this.#highestSigned) < 0) return 'slot-passed';",
        replace: '',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^agreement:/,
  },
  {
    name: 'votes-after-timeout',
    fault: 'votes in a view after sending its timeout',
    guarantee: 'agreement: a value is decided that no timeout reported',
    edits: [
      {
        file: 'consortium/consensus/consensus.ts',
        find: 'if (certificate.slot.view !== this.#view || safety.abandoned >= this.#view) {',
        replace: 'if (certificate.slot.view !== this.#view) {',
      },
      {
        file: 'consortium/consensus/safety.ts',
        find: `if (slot.view <= this.#abandoned) return 'view-abandoned';
    if (this.#highestSigned && compareSlots(slot, this.#highestSigned) <= 0) return 'slot-passed';`,
        replace:
          "if (this.#highestSigned && compareSlots(slot, this.#highestSigned) <= 0) return 'slot-passed';",
      },
      {
        file: 'consortium/consensus/safety.ts',
        find: `if (slot.view <= this.#abandoned) return 'view-abandoned';
    if (this.#highestSigned && compareSlots(slot, this.#highestSigned) < 0) return 'slot-passed';`,
        replace:
          "if (this.#highestSigned && compareSlots(slot, this.#highestSigned) < 0) return 'slot-passed';",
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^agreement:/,
  },
  {
    name: 'timeout-reports-nothing',
    fault: 'sends a timeout without its lock',
    guarantee: 'agreement: the next leader may propose a value other than the decided one',
    edits: [
      {
        file: 'consortium/consensus/safety.ts',
        find: 'timeoutStatement(this.epoch, view, this.#lock?.slot ?? null);',
        replace: 'timeoutStatement(this.epoch, view, null);',
      },
      {
        file: 'consortium/consensus/safety.ts',
        find: 'this.#abandoned = view; this.#reported = this.#lock;',
        replace: 'this.#abandoned = view; this.#reported = null;',
      },
    ],
    campaign: 'consensus',
    settings: { isolated: true },
    alarm: /^agreement:/,
  },
  {
    name: 'highest-certificate-ignored',
    fault: 'accepts a timeout certificate that does not contain the highest certificate that it reports',
    guarantee: 'agreement: a leader hides that a value may have been decided',
    edits: [
      {
        file: 'consortium/consensus/certificate.ts',
        find: 'if ((highest === null) !== (proof.certificate === null)) return false;',
        replace: '',
      },
    ],
    campaign: 'consensus',
    settings: { isolated: true },
    alarm: /^agreement:/,
  },
  {
    name: 'certificate-of-another-view',
    fault: 'sends commit votes for certificates of views that it has left',
    guarantee: 'agreement: a value is decided that no later view repeats',
    edits: [
      {
        file: 'consortium/consensus/consensus.ts',
        find: 'if (certificate.slot.view !== this.#view || safety.abandoned >= this.#view) {',
        replace: 'if (certificate.slot.view > this.#view) {',
      },
      {
        file: 'consortium/consensus/safety.ts',
        find: `if (prepared.phase !== 'prepare' || prepared.epoch !== this.epoch) return 'not-prepared';
    if (slot.view <= this.#abandoned) return 'view-abandoned';
    if (this.#highestSigned && compareSlots(slot, this.#highestSigned) < 0) return 'slot-passed';`,
        replace: "if (prepared.phase !== 'prepare' || prepared.epoch !== this.epoch) return 'not-prepared';",
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^agreement:/,
  },
  {
    name: 'timeout-sent-once',
    fault: 'never resends its timeout',
    guarantee:
      'termination: a timeout that is lost, or sent to a bank that restarts, keeps the others in the view',
    edits: [
      {
        file: 'consortium/consensus/consensus.ts',
        find: 'else if (id === RESEND_TIMER) this.#resendTimeout();',
        replace: '',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^termination:/,
  },
  {
    name: 'lower-timeout-kept',
    fault: "keeps each bank's timeout of the lowest view",
    guarantee: 'termination: no bank enters a view after the second',
    edits: [
      {
        file: 'consortium/consensus/pacemaker.ts',
        find: 'earlier.view < timeout.view',
        replace: 'earlier.view > timeout.view',
      },
    ],
    campaign: 'consensus',
    settings: {},
    alarm: /^termination:/,
  },
  {
    name: 'second-justification-ignored',
    fault: 'checks a leader against its own timeout certificate, whichever one the leader shows',
    guarantee:
      'termination: banks with different timeout certificates reject everything that the leader can propose',
    edits: [
      {
        file: 'consortium/consensus/consensus.ts',
        find: 'this.#justification = proof; if (proof.certificate) this.#learn(proof.certificate);',
        replace: 'if (proof.certificate) this.#learn(proof.certificate);',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['late-certificate'] },
    alarm: /^termination: .*views/,
  },
];
