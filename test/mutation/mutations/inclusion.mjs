// @ts-check

import { SECRET_SHARING } from './privacy.mjs';

/**
 * Faults in the rules of partial drafts, which stop a leader from excluding honest banks and their versions.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const inclusion = [
  {
    name: 'partial-draft-at-once',
    fault: 'attests a partial draft without waiting 2Δ for the excluded banks',
    guarantee: 'inclusion: a leader excludes honest banks from the inputs',
    edits: [{ file: 'protocol/proposal/attester.ts', find: 'pending.awaitsInclusion = true;', replace: '' }],
    campaign: 'epochs',
    settings: { strategies: ['censor'] },
    alarm: /^inclusion: .*left out of/,
  },
  {
    name: 'inclusion-never-requested',
    fault: 'sends no inclusion request when it is shown a draft that excludes it',
    guarantee: 'inclusion: a leader excludes honest banks from the inputs',
    edits: [
      {
        file: 'protocol/proposal/view.ts',
        find: 'this.#attester.inclusion.answer(from, decoded, this.parts.commitment());',
        replace: ';',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['censor'] },
    alarm: /^inclusion: .*left out of/,
  },
  {
    name: 'partial-draft-not-forwarded',
    fault: 'does not forward a partial draft to the excluded banks',
    guarantee: 'inclusion: a leader excludes honest banks from the inputs',
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'this.inclusion.forward(decoded, forward);',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['censor'] },
    alarm: /^inclusion: .*left out of/,
  },
  {
    name: 'inclusion-request-ignored',
    fault: "attests a partial draft although it holds an excluded bank's inclusion request",
    guarantee: 'inclusion: a leader excludes honest banks from the inputs',
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'if (inclusionRequests.length === 0) return;',
        replace: 'if (inclusionRequests.length >= 0) return;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['censor'] },
    alarm: /^inclusion: .*left out of/,
  },
  {
    name: 'partial-only-below-quorum',
    fault: 'does not treat a draft with a quorum of inputs as partial',
    guarantee: 'inclusion: a leader excludes honest banks from the inputs',
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: 'return inputs.length < Math.min(manifest.size, manifest.quorum + manifest.faults);',
        replace: 'return inputs.length < Math.min(manifest.size, manifest.quorum);',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['censor'] },
    alarm: /^inclusion: .*left out of/,
  },
  {
    name: 'acknowledgement-not-waited-for',
    fault: 'votes for the attestations at once, without regard to acknowledgements',
    guarantee: 'inclusion: versions that only the affected bank holds are not opened',
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'const omitted = this.acknowledgements.inTime(header, lacking);',
        replace: 'const omitted = this.acknowledgements.inTime(header, []);',
      },
      {
        file: 'protocol/proposal/waits.ts',
        find: 'return !wait || banks.every(',
        replace: 'return wait !== null || banks.every(',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['deaf-leader'], disputed: 0.5 },
    alarm: /^inclusion: .*was not given a version/,
  },
  {
    name: 'acknowledgement-ignored',
    fault: 'waits for acknowledgements, and then votes for attestations that lack one of them',
    guarantee: 'inclusion: versions that only the affected bank holds are not opened',
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'const omitted = this.acknowledgements.inTime(header, lacking);',
        replace: 'const omitted = this.acknowledgements.inTime(header, []);',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['deaf-leader'], disputed: 0.5 },
    alarm: /^inclusion: .*was not given a version/,
  },
  {
    name: 'acknowledgement-never-sent',
    fault: 'does not acknowledge its slices under a draft that includes it by request',
    guarantee: 'inclusion: versions that only the affected bank holds are not opened',
    edits: [
      {
        file: 'protocol/proposal/waits.ts',
        find: "sender.broadcast({ type: 'acknowledgement', ...message });",
        replace: 'askers;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['deaf-leader'], disputed: 0.5 },
    alarm: /^inclusion: .*was not given a version/,
  },
  {
    name: 'non-attester-not-asked',
    fault: 'votes for the attestations without asking non-attesting banks for their lists',
    guarantee: 'inclusion: versions that only the affected bank holds are not opened',
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'const asked = isDealt ? this.acknowledgements.begin(header, lacking) : [];',
        replace: 'const asked: readonly number[] = isDealt ? [] : lacking;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['passing-leader'], disputed: 0.5 },
    alarm: /^inclusion: .*was not given a version/,
  },
  {
    name: 'non-attester-unchecked',
    fault: 'votes for the attestations without checking that non-attesting banks signed their columns',
    guarantee: "result: the conflict table misstates an honest bank's records",
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'return nonAttesters.every((each) => matchesSignedColumn(this.context, decoded, each));',
        replace: 'return nonAttesters.every(() => matchesSignedColumn !== null);',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['insistent-leader'], leads: true, divergence: 0.3 },
    alarm: /^result: .*the table/,
  },
  {
    name: 'late-inclusion-requests-accepted',
    fault:
      'refuses a draft for any inclusion request, even from a bank that missed its turn on the previous draft',
    guarantee: "termination: Byzantine banks that object in turn use up an honest leader's view",
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'if (!this.#valid.has(bank)) this.#unresponsive.add(bank);',
        replace: 'if (this.#unresponsive.has(bank)) this.#unresponsive.add(bank);',
      },
    ],
    campaign: 'epochs',
    settings: { banks: 7, strategies: ['taking-turns'] },
    alarm: /^termination: .*(views|Δ)/,
  },
  {
    name: 'relayed-inclusion-request-ignored',
    fault: 'ignores a relayed inclusion request if its bank has sent a malformed one before',
    guarantee: "termination: an honest leader never answers the attesters' objection, and loses its view",
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'if (this.#attempts.has(attempt)) return null;',
        replace:
          'if (this.#attempts.has(attempt) || this.#attempts.has([bank, bank].join("/"))) return null;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['two-inclusion-requests'] },
    alarm: /^termination: .*(views|Δ)/,
  },
  {
    name: 'acknowledgement-wait-too-short',
    fault: 'waits Δ instead of 4Δ for the acknowledgement of a bank that is included by request',
    guarantee: 'inclusion: versions that only the affected bank holds are not opened',
    edits: [{ file: 'protocol/proposal/waits.ts', find: ', 4 * delta);', replace: ', delta);' }],
    campaign: 'epochs',
    settings: { strategies: ['deaf-leader'], leads: true, disputed: 0.5, farLinks: true },
    alarm: /^inclusion: .*was not given a version/,
  },
  {
    name: 'inclusion-wait-too-short',
    fault: 'waits Δ instead of 2Δ for the banks that a partial draft excludes',
    guarantee: 'inclusion: a leader excludes honest banks from the inputs',
    edits: [
      {
        file: 'protocol/proposal/attester.ts',
        find: 'outbox.timer(INCLUSION_TIMER, 2 * this.#delta);',
        replace: 'outbox.timer(INCLUSION_TIMER, this.#delta);',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['censor'], leads: true, farLinks: true },
    alarm: /^inclusion: .*left out of/,
  },
  {
    name: 'included-column-unchecked',
    fault: 'does not check the column of a bank that is included by request against that request',
    guarantee: "result: the conflict table misstates an honest bank's records",
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: "if (!inclusion.matchesRequests(decoded, inclusionRequests)) return 'inclusion-request-wrong';",
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['misquoting-leader'], divergence: 0.3 },
    alarm: /^result: .*the table/,
  },
  {
    name: 'acknowledgement-unverified',
    fault: 'accepts attestations with acknowledgements that their banks did not sign',
    guarantee: 'inclusion: versions that only the affected bank holds are not opened',
    edits: [
      {
        file: 'protocol/draft/attestations.ts',
        find: 'if (!verifyAcknowledgement(manifest, suite, header, acknowledgement)) return null;',
        replace: 'void verifyAcknowledgement;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['perjuring-leader'], disputed: 0.5 },
    alarm: /^inclusion: .*was not given a version/,
  },
  {
    name: 'acknowledgement-stored-unsigned',
    fault: 'stores acknowledgements without checking their signatures',
    guarantee: 'termination: one Byzantine bank makes every proposal invalid',
    edits: [
      {
        file: 'protocol/proposal/waits.ts',
        find: `if (!verifyAndObserve(this.context, bank, acknowledgementStatement(acknowledgement), acknowledgement.signature))
      return 'acknowledgement-unsigned';`,
        replace: 'void [verifyAndObserve, acknowledgementStatement];',
      },
    ],
    campaign: 'epochs',
    settings: { ...SECRET_SHARING, strategies: ['unsigned-acknowledgement'], disputed: 0.5 },
    alarm: /^termination: .*views/,
  },
  {
    name: 'acknowledged-at-once',
    fault: 'acknowledges a draft with the slices that it has so far, without waiting for the others',
    guarantee: 'inclusion: versions that only the affected bank holds are not opened',
    edits: [
      {
        file: 'protocol/proposal/waits.ts',
        find: 'ACKNOWLEDGE_TIMER + index, 2 *',
        replace: 'ACKNOWLEDGE_TIMER + index, 0 *',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['staggering-leader'], disputed: 0.5 },
    alarm: /^inclusion: .*was not given a version/,
  },
  {
    name: 'symbols-unchecked',
    fault:
      'attests a partial draft without checking the symbols from which an excluded bank sizes its inclusion request',
    guarantee: 'inclusion: a leader excludes honest banks from the inputs',
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: "if (partial && !equalBytes(inclusion.symbolsOf(root, decoded), draft.symbols)) return 'symbols-wrong';",
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['misleading-leader'], leads: true, records: 1800, divergence: 0.6 },
    alarm: /^inclusion: .*left out of/,
  },
];
