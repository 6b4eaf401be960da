// @ts-check

import { SECRET_SHARING } from './privacy.mjs';

/**
 * Faults in evidence and accusations.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const evidence = [
  {
    name: 'evidence-unverified',
    fault: 'accepts an accusation without verifying its evidence',
    guarantee: 'integrity: a Byzantine bank has an honest bank accused',
    edits: [
      {
        file: 'protocol/evidence-pool.ts',
        find: 'checkEvidence(manifest, evidence, suite);',
        replace: 'void checkEvidence;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['slander'] },
    alarm: /^integrity: .*accuses honest/,
  },
  {
    name: 'accusation-by-foreign-commitment',
    fault: 'judges a header against a commitment that nobody signed',
    guarantee: 'integrity: an honest dealer is accused',
    edits: [
      {
        file: 'protocol/evidence/slice-evidence.ts',
        find: "if (!verifyCommitment(manifest, suite, commitment)) return 'signature';",
        replace: 'void verifyCommitment;',
      },
    ],
    campaign: 'epochs',
    settings: { ...SECRET_SHARING, strategies: ['slander-by-slices'], disputed: 0 },
    alarm: /^integrity: .*accuses honest/,
  },
  {
    name: 'proof-judged-by-another-seed',
    fault: 'checks the VRF proof of a new-view message against a seed other than the signed one',
    guarantee: 'integrity: an honest leader is accused',
    edits: [
      {
        file: 'protocol/evidence/proof-evidence.ts',
        find: 'seedVrfInput(manifest, stated, slot.view)',
        replace: 'seedVrfInput(manifest, { seed: new Uint8Array(32) }, slot.view)',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['slander-by-proof'] },
    alarm: /^integrity: .*accuses honest/,
  },
  {
    name: 'second-commitment-accepted',
    fault: "accepts a bank's second commitment like its first, and records neither",
    guarantee: 'accountability: a Byzantine bank commits to other data in every view, and is never accused',
    edits: [
      {
        file: 'protocol/proposal/proposer.ts',
        find: 'this.context.observe(from, commitmentStatement(commitment), commitment.signature, true);',
        replace: 'void commitmentStatement;',
      },
      {
        file: 'protocol/proposal/draft-store.ts',
        find: 'context.observe(commitment.bank, commitmentStatement(commitment), commitment.signature, true);',
        replace: 'void [context, commitment, commitmentStatement];',
      },
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'this.context.observe(bank, commitmentStatement(commitment), commitment.signature, true);',
        replace: 'void commitmentStatement;',
      },
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: 'context.observe(input.bank, commitmentStatement(input), input.signature, true);',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['recommitting'] },
    alarm: /^accountability: .*two commitments/,
  },
  {
    name: 'evidence-not-forwarded',
    fault: 'does not forward evidence that it receives',
    guarantee: 'accountability: a Byzantine bank shows its fault to one bank, and no other learns of it',
    edits: [
      {
        file: 'protocol/evidence-pool.ts',
        find: 'this.#gossip(from, evidence);',
        replace: 'void [from, this.#gossip];',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['confide'] },
    alarm: /^accountability: .*did not receive the evidence/,
  },
  {
    name: 'epochs-in-conflict',
    fault: 'treats statements of two epochs as an equivocation',
    guarantee: 'integrity: an honest bank is accused',
    edits: [
      {
        file: 'protocol/evidence/evidence.ts',
        find: 'a.type !== b.type || a.epoch !== b.epoch ||',
        replace: 'a.type !== b.type ||',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['slander-by-places'], epochs: 2 },
    alarm: /^integrity: .*accuses honest/,
  },
  {
    name: 'slots-in-conflict',
    fault: 'treats statements of two slots as an equivocation',
    guarantee: 'integrity: an honest bank is accused',
    edits: [
      {
        file: 'protocol/evidence/evidence.ts',
        find: 'if (a.slot && b.slot && compareSlots(a.slot, b.slot) !== 0) return false;',
        replace: 'void compareSlots;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['late-inclusion', 'slander-by-places'] },
    alarm: /^integrity: .*accuses honest/,
  },
  {
    name: 'requests-in-conflict',
    fault: 'treats two requests as an equivocation, although a bank may sign many',
    guarantee: 'integrity: an honest bank is accused',
    edits: [
      {
        file: 'protocol/evidence/evidence.ts',
        find: 'a.epoch !== b.epoch || REPEATABLE.has(a.type)) return false;',
        replace: '(a.epoch !== b.epoch && !REPEATABLE.has(a.type))) return false;',
      },
      {
        file: 'protocol/evidence/evidence.ts',
        find: "if (!STATEMENT_TYPES.includes(first.statement.type)) return 'not-unique';",
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['slander-by-requests'], divergence: 0.3, initialSymbols: 8, epochs: 4 },
    alarm: /^integrity: .*accuses honest/,
  },
  {
    name: 'one-statement-in-conflict',
    fault: 'treats one statement, shown twice, as an equivocation',
    guarantee: 'integrity: an honest bank is accused',
    edits: [
      {
        file: 'protocol/evidence/evidence.ts',
        find: 'return !equalBytes(a.body, b.body);',
        replace: 'return a.body.length === b.body.length;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['slander-by-one'] },
    alarm: /^integrity: .*accuses honest/,
  },
  {
    name: 'one-signature-of-two',
    fault: 'checks only one of the two signatures of an equivocation',
    guarantee: 'integrity: an honest bank is accused',
    edits: [
      {
        file: 'protocol/evidence/evidence.ts',
        find: 'isSigned(first) && isSigned(second)',
        replace: 'isSigned(first)',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['slander-by-half'] },
    alarm: /^integrity: .*accuses honest/,
  },
];
