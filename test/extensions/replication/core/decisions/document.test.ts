import { describe, expect, it } from 'vitest';
import { defaultSuite } from '../../../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../../../src/crypto/bls/load.js';
import {
  decisionDocument,
  verifyDecision,
} from '../../../../../src/extensions/replication/core/decisions/document.js';
import { decisionVoter } from '../../../../../src/extensions/replication/core/decisions/terms.js';
import type { DecisionRecord } from '../../../../../src/extensions/replication/core/decisions/types.js';
import {
  DecisionContext,
  type DecisionVote,
} from '../../../../../src/extensions/replication/core/decisions/votes.js';
import { defineSchema } from '../../../../../src/index.js';
import { createConsortium } from '../../../../../src/virtual/consortium.js';
import { Random } from '../../../../../src/virtual/random.js';
import { codeOf } from '../../../../code-of.js';

const schema = defineSchema({
  name: 's',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type: 'integer' } },
});
const suite = defaultSuite(await loadBls());
const named = (name: string) =>
  createConsortium({ name, ids: [...'abcd'], faults: 1, schema, suite, random: new Random(1) });
const { manifest, secrets } = named('one');
const voters = secrets.map((secret) => decisionVoter(manifest, secret.identity));
const terms = { id: 'q', subject: 'whether', rule: 'byzantine', threshold: 3, rounds: 3 };
const context = new DecisionContext(voters[0]!, terms);
const vote = (bank: number, changes: Partial<DecisionVote> = {}) =>
  context.sign(voters[bank]!, { attempt: 1, round: 3, choice: 'approve', ...changes }, 'why');
const three = (changes: Partial<DecisionVote> = {}) => [0, 1, 2].map((bank) => vote(bank, changes));
const proof = { first: vote(3), second: vote(3, { choice: 'reject' }) };
const record = { terms, certificate: three(), proofs: [proof] };
const third = (last: DecisionVote) => ({ certificate: record.certificate.with(2, last) });
const against = (second: DecisionVote) => ({ proofs: [{ ...proof, second }] });
const check = (changes: Partial<DecisionRecord>) =>
  verifyDecision(manifest, decisionDocument(manifest, { ...record, ...changes }));

describe('a decision, offline', () => {
  it('proves its outcome, and changed votes with or without one', () => {
    expect(check({})).toMatchObject({
      outcome: 'approved',
      faulty: ['d'],
      byzantineSafe: true,
      dryRun: true,
    });
    expect(check({ certificate: null })).toMatchObject({ outcome: null, faulty: ['d'] });
  });

  it.each<[string, Partial<DecisionRecord>]>([
    ['nothing in it', { certificate: null, proofs: [] }],
    ['no votes', { certificate: [] }],
    ['too few votes', { certificate: three().slice(1) }],
    ['a lock for a certificate', { certificate: three({ round: 2 }) }],
    ['abstentions', { certificate: three({ choice: 'abstain' }) }],
    ['attempt 0', { certificate: three({ attempt: 0 }) }],
    ['a voter twice', third(vote(1))],
    ['a stranger', third({ ...vote(2), bank: 4 })],
    ['the signature of another', third({ ...vote(3), bank: 2 })],
    ['another reason', third({ ...vote(2), reason: 'else' })],
    ['two attempts', third(vote(2, { attempt: 2 }))],
    ['two choices', third(vote(2, { choice: 'reject' }))],
    ['another subject', { terms: { ...terms, subject: 'else' } }],
    ['another id', { terms: { ...terms, id: 'else' } }],
    ['a proof twice', { proofs: [proof, proof] }],
    ['a proof of votes that agree', against(vote(3, { round: 1 }))],
    ['a proof across attempts', against(vote(3, { attempt: 2, choice: 'reject' }))],
    ['a proof across banks', against(vote(2, { choice: 'reject' }))],
    ['a forged second vote', against({ ...vote(3), choice: 'reject' })],
    ['a forged first vote', { proofs: [{ ...proof, first: { ...vote(3), choice: 'abstain' } }] }],
  ])('proves nothing with %s', (_, changes) => {
    expect(codeOf(() => check(changes))).toBe('DECISION_NOT_PROVEN');
  });

  it('holds in no other consortium, even of the same keys', () => {
    const other = named('two').manifest;
    for (const under of [manifest, other])
      expect(codeOf(() => verifyDecision(other, decisionDocument(under, record)))).toBe(
        'DECISION_NOT_PROVEN',
      );
  });

  it('is refused if its terms have a threshold that a minority reaches', () => {
    expect(codeOf(() => check({ terms: { ...terms, threshold: 1 } }))).toBe('DECISION_INVALID');
  });
});
