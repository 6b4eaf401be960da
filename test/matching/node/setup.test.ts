import { readFileSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { periodFiles } from '../../../src/matching/node/periods-panel.js';
import { encodeRequest, PeriodRequests } from '../../../src/matching/node/requests.js';
import { createMatchingStore, MatchingStore } from '../../../src/matching/node/store.js';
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
  expect(() => terms({}, { predecessor: MANIFEST })).toThrow('no successor or predecessor');
  expect(() => terms({}, { schema: nostro })).toThrow('needs "matching.counterparty"');
  expect(() => terms({}, { banks: [{ id: 'a' }] })).toThrow('at least two banks');
});

it('the check of a node names what matching cannot work with', async () => {
  await world.configureBanks(2, { data: { source: 'data.csv' } });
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
  expect(await problems({ replication: { machine: 'm.mjs' } })).toContain('runs its own state machine');
  expect(await problems({}, { log: 'lost' })).toContain('Lost open items cannot be recovered');
  world.write('a/data.csv', 'id,ref,amount\n1,A,5\n1,B,5\n');
  expect(await problems({})).toMatch(/data\.csv:3.*line 2 has the same "id"/);
  world.write('a/successors/1.manifest.json', world.text('a/manifest.json'));
  expect(await problems({})).toContain('no successor or predecessor');
});

it('damaged open items, and those of another consortium, are refused', async () => {
  const own = { directory: world.at('own'), bank: 'a', manifest: founded(KEYS.slice(0, 2), schema) };
  const other = { ...own, directory: world.at('other'), manifest: founded(KEYS.slice(0, 2), schema, 7) };
  for (const each of [own, other]) await createMatchingStore(each);
  const text = world.text('own/matching/open-items');
  world.write('own/matching/open-items', text.slice(0, -1));
  await expect(MatchingStore.open(own)).rejects.toThrow('truncated or damaged');
  world.write('own/matching/open-items', readFileSync(world.at('other/matching/open-items'), 'utf8'));
  await expect(MatchingStore.open(own)).rejects.toThrow('another consortium');
  rmSync(world.at('own/matching/open-items'));
  await expect(MatchingStore.open(own)).rejects.toMatchObject({ code: 'INPUT_UNREADABLE' });
});

it('f banks can neither request a period nor move its time', () => {
  const requests = new PeriodRequests(1);
  expect(requests.receive(0, Uint8Array.of(1))).toBe(false);
  for (const scheduled of [8e12, 9e12]) requests.receive(0, encodeRequest({ period: 2, scheduled }));
  requests.set(1, { period: 1, scheduled: 1000 });
  expect(requests.agreedTime(2)).toBeNull();
  requests.set(1, { period: 2, scheduled: 2000 });
  expect(requests.agreedTime(2)).toBe(2000);
});

it('no file that shows sensitive values is served', () => {
  expect(periodFiles(nostro)).toEqual(['report.html', 'breaks.csv', 'suggestions.csv', 'seal.json']);
});
