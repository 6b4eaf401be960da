/** Mistakes in the rules of thin drafts, which keep a leader from leaving honest banks and their versions out. */
const epochs = (mistake) => ({
  campaign: 'epochs',
  settings: { liars: ['censor'] },
  rings: /^inclusion: .*left out of/,
  ...mistake,
});

const leftOut = 'inclusion: a leader leaves honest banks out of the inputs';

export const inclusion = [
  epochs({
    name: 'thin-draft-at-once',
    does: 'attests a thin draft without waiting 2Δ for the banks that it leaves out',
    breaks: leftOut,
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: '      pending.awaitsInclusion = true;\n',
        replace: '',
      },
    ],
  }),
  epochs({
    name: 'amendment-never-answered',
    does: 'does not answer whoever shows it a draft that leaves it out',
    breaks: leftOut,
    edits: [
      {
        file: 'protocol/proposal/view.ts',
        find: 'if (decoded) this.#attester.inclusion.answer(from, decoded, this.parts.commitment());',
        replace: '',
      },
    ],
  }),
  epochs({
    name: 'thin-draft-not-shown',
    does: 'does not show a thin draft to the banks that it leaves out',
    breaks: leftOut,
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: '    this.inclusion.forward(decoded, forward);\n',
        replace: '',
      },
    ],
  }),
  epochs({
    name: 'amendment-not-heeded',
    does: 'attests a thin draft though it holds the amendment of a bank that it leaves out',
    breaks: leftOut,
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: '    if (inclusionRequests.length === 0) return;\n',
        replace: '    if (inclusionRequests.length >= 0) return;\n',
      },
    ],
  }),
  epochs({
    name: 'thin-only-below-quorum',
    does: 'takes a draft with q inputs or more for one that need not be thin',
    breaks: leftOut,
    edits: [
      {
        file: 'protocol/proposal/draft.ts',
        find: '  return inputs.length < Math.min(manifest.size, manifest.quorum + manifest.faults);',
        replace: '  return inputs.length < Math.min(manifest.size, manifest.quorum);',
      },
    ],
  }),
  epochs({
    name: 'acknowledgement-not-waited-for',
    does: 'votes for W at once, whichever acknowledgements it holds or may wait for',
    breaks: 'inclusion: versions that only such a bank holds are not opened',
    settings: { liars: ['deaf-leader'], disputed: 0.5 },
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'const omitted = this.acknowledgements.inTime(header, lacking);',
        replace: 'const omitted = this.acknowledgements.inTime(header, []);',
      },
      {
        file: 'protocol/proposal/waits.ts',
        find: '    return !wait || banks.every(',
        replace: '    return wait !== null || banks.every(',
      },
    ],
    rings: /^inclusion: .*was not given a version/,
  }),
  epochs({
    name: 'acknowledgement-not-heeded',
    does: 'waits for acknowledgements, and then votes for a W that lacks one which it holds',
    breaks: 'inclusion: versions that only such a bank holds are not opened',
    settings: { liars: ['deaf-leader'], disputed: 0.5 },
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'const omitted = this.acknowledgements.inTime(header, lacking);',
        replace: 'const omitted = this.acknowledgements.inTime(header, []);',
      },
    ],
    rings: /^inclusion: .*was not given a version/,
  }),
  epochs({
    name: 'acknowledgement-never-said',
    does: 'does not tell which slices it holds under a draft that takes it in',
    breaks: 'inclusion: versions that only such a bank holds are not opened',
    settings: { liars: ['deaf-leader'], disputed: 0.5 },
    edits: [
      {
        file: 'protocol/proposal/waits.ts',
        find: "sender.broadcast({ type: 'acknowledgement', ...message });",
        replace: 'askers;',
      },
    ],
    rings: /^inclusion: .*was not given a version/,
  }),
  epochs({
    name: 'silent-input-not-asked',
    does: 'votes for W without the lists of inputs that seem not to have attested its draft, and does not ask for them',
    breaks: 'inclusion: versions that only such a bank holds are not opened',
    settings: { liars: ['passing-leader'], disputed: 0.5 },
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'const asked = isDealt ? this.acknowledgements.begin(header, lacking) : [];',
        replace: 'const asked: readonly number[] = isDealt ? [] : lacking;',
      },
    ],
    rings: /^inclusion: .*was not given a version/,
  }),
  epochs({
    name: 'silent-input-unchecked',
    does: 'votes for W without looking whether silent inputs signed for the columns that the draft has of them',
    breaks: 'result: the table says of an honest bank what it does not hold',
    settings: { liars: ['insistent-leader'], leads: true, divergence: 0.3 },
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'return nonAttesters.every((each) => matchesSignedColumn(this.context, decoded, each));',
        replace: 'return nonAttesters.every(() => matchesSignedColumn !== null);',
      },
    ],
    rings: /^result: .*the table/,
  }),
  epochs({
    name: 'silenced-banks-heeded',
    does: 'refuses every draft for whoever amends it, also for those that had their time to amend the one before',
    breaks: 'termination: liars that object one after the other use up the view of an honest leader',
    settings: { banks: 7, liars: ['taking-turns'] },
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'if (!this.#valid.has(bank)) this.#unresponsive.add(bank);',
        replace: 'if (this.#unresponsive.has(bank)) this.#unresponsive.add(bank);',
      },
    ],
    rings: /^termination: .*(views|Δ)/,
  }),
  epochs({
    name: 'acknowledgements-awaited-for-less',
    does: 'waits Δ for the acknowledgement of a bank that a draft takes in, not 4Δ',
    breaks: 'inclusion: versions that only such a bank holds are not opened',
    settings: { liars: ['deaf-leader'], leads: true, disputed: 0.5, farLinks: true },
    edits: [
      {
        file: 'protocol/proposal/waits.ts',
        find: ', 4 * delta);',
        replace: ', delta);',
      },
    ],
    rings: /^inclusion: .*was not given a version/,
  }),
  epochs({
    name: 'amendments-awaited-for-less',
    does: 'waits Δ for the banks that a thin draft leaves out, not 2Δ',
    breaks: leftOut,
    settings: { liars: ['censor'], leads: true, farLinks: true },
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'outbox.timer(INCLUSION_TIMER, 2 * this.#delta);',
        replace: 'outbox.timer(INCLUSION_TIMER, this.#delta);',
      },
    ],
  }),
  epochs({
    name: 'column-of-taken-in-bank-unchecked',
    does: 'does not check the column of a bank that a draft takes in against its amendment',
    breaks: 'result: the table says of an honest bank what it does not hold',
    settings: { liars: ['misquoting-leader'], divergence: 0.3 },
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: "  if (!inclusion.matchesRequests(decoded, inclusionRequests)) return 'inclusion-request-wrong';\n",
        replace: '',
      },
    ],
    rings: /^result: .*the table/,
  }),
  epochs({
    name: 'acknowledgement-unverified',
    does: 'takes a bundle with acknowledgements that their banks did not sign',
    breaks: 'inclusion: versions that only such a bank holds are not opened',
    settings: { liars: ['perjuring-leader'], disputed: 0.5 },
    edits: [
      {
        file: 'protocol/proposal/attestations.ts',
        find: '    if (!verifyAcknowledgement(manifest, suite, header, acknowledgement)) return null;\n',
        replace: '    void verifyAcknowledgement;\n',
      },
    ],
    rings: /^inclusion: .*was not given a version/,
  }),
  epochs({
    name: 'acknowledgement-taken-unsigned',
    does: 'remembers acknowledgements without checking who signed them',
    breaks: 'termination: one liar makes every proposal of W one that nobody takes',
    settings: { liars: ['unsigned-acknowledgement'], statistics: 'aggregate', disputed: 0.5 },
    edits: [
      {
        file: 'protocol/proposal/waits.ts',
        find: "    if (!verifyAndObserve(this.context, bank, acknowledgementStatement(acknowledgement), acknowledgement.signature))\n      return 'acknowledgement-unsigned';\n",
        replace: '    void [verifyAndObserve, acknowledgementStatement];\n',
      },
    ],
    rings: /^termination: .*views/,
  }),
  epochs({
    name: 'acknowledged-at-once',
    does: 'acknowledges a draft with the slices that it has when it hears of it, and waits for no others',
    breaks: 'inclusion: versions that only such a bank holds are not opened',
    settings: { liars: ['staggering-leader'], disputed: 0.5 },
    edits: [
      {
        file: 'protocol/proposal/waits.ts',
        find: 'ACKNOWLEDGE_TIMER + index, 2 * ',
        replace: 'ACKNOWLEDGE_TIMER + index, 0 * ',
      },
    ],
    rings: /^inclusion: .*was not given a version/,
  }),
  epochs({
    name: 'symbols-unchecked',
    does: 'attests a thin draft whatever symbols it carries, by which a bank that it leaves out sizes its amendment',
    breaks: leftOut,
    settings: { liars: ['misleading-leader'], leads: true, records: 1800, divergence: 0.6 },
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: "  if (partial && !equalBytes(inclusion.symbolsOf(root, decoded), draft.symbols)) return 'symbols-wrong';\n",
        replace: '',
      },
    ],
  }),
];
