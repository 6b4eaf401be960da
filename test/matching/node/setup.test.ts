import { afterEach, beforeEach, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { periodFiles } from '../../../src/matching/node/periods-panel.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { formatProblem } from '../../../src/node/service/config.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import type { InspectOptions } from '../../../src/node/service/inspection.js';
import { proposedTerms } from '../../../src/node/setup/terms.js';
import { founded, KEYS, MANIFEST } from '../../node/service/world.js';
import { MatchingWorld, schema } from './world.js';

const nostro = defineSchema({
  name: 'nostro',
  version: 1,
  fields: { amount: { type: 'integer' }, payee: { type: 'string', sensitive: true } },
  matching: { amount: 'amount', mirror: { amount: 'negate' }, passes: [] },
});

let world: MatchingWorld;
beforeEach(() => {
  world = new MatchingWorld();
});
afterEach(() => world.remove());

const terms = (settings: Settings, context: object = {}) =>
  proposedTerms(settings, {
    schema,
    banks: [...'abcd'].map((id) => ({ id })),
    spell: (name) => name,
    ...context,
  });

it('terms for matching need no profile and no name, and those that cannot work are refused', () => {
  expect(terms({})).toMatchObject({ name: 'payments', profile: 'shared', faults: 1 });
  expect(() => terms({ profile: 'private' })).toThrow('leave out profile');
  expect(() => terms({ proofs: 'required' })).toThrow('leave out proofs');
  expect(() => terms({ roles: 'roles.json' })).toThrow('leave out roles');
  expect(() => terms({}, { predecessor: MANIFEST })).toThrow('both have matching rules');
  const predecessor = founded(KEYS, schema);
  expect(terms({}, { predecessor })).toMatchObject({ profile: 'shared' });
  expect(() => terms({}, { predecessor, schema: MANIFEST.schema })).toThrow('both have matching rules');
  expect(() => terms({}, { schema: nostro })).toThrow('needs "matching.counterparty"');
  expect(() => terms({}, { banks: [{ id: 'a' }] })).toThrow('at least two banks');
});

it('the check of a node names what matching cannot work with', async () => {
  const data = { source: 'data.csv', export: 'full' };
  await world.configureBanks(2, { data });
  const config = world.json('a/node.json');
  const problems = async (changes: object, options: InspectOptions = { log: 'new' }): Promise<string> => {
    world.write('a/node.json', { ...config, ...changes });
    const found = await inspectNode(world.at('a/node.json'), { ...options, thorough: true });
    found.setup?.keyring.erase();
    return found.problems.map(formatProblem).join('\n');
  };
  // Two parties need no column for the counterparty.
  world.write('a/data.csv', 'id,ref,amount\n1,A,5\n');
  expect(await problems({})).toBe('');
  expect(await problems({ data: undefined })).toContain('matching needs data');
  expect(await problems({ replication: { machine: 'm.mjs' } })).toContain('without matching rules');
  expect(await problems({ data: { source: 'data.csv' } })).toContain('data.export: is missing');
  expect(await problems({}, {})).toContain('has no book');
  expect(await problems({}, { log: 'lost' })).toBe('');
  world.write('a/data.csv', 'id,ref,amount\n1,A,5\n1,B,5\n');
  expect(await problems({})).toMatch(/data\.csv:3.*line 2 has the same "id"/);
  world.write('a/successors/after-0.manifest.json', manifestDocument(MANIFEST));
  expect(await problems({})).toContain('both have matching rules');
});

it('no file is served that shows values which an earlier manifest calls sensitive', () => {
  expect(periodFiles([nostro, schema])).toEqual([
    'report.html',
    'breaks.csv',
    'proposals.csv',
    'withdrawn.csv',
    'amended.csv',
    'cleared.csv',
  ]);
});
