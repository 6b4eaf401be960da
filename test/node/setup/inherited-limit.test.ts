import { expect, it } from 'vitest';
import { defaultDisclosureRateLimit } from '../../../src/consortium/manifest/payload-size.js';
import { defineSchema } from '../../../src/index.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import { proposedTerms } from '../../../src/node/setup/terms.js';
import { consortium } from '../../protocol/fixtures/network.js';

const withNote = (maxLength: number) =>
  defineSchema({
    name: 'notes',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'string' }, note: { type: 'string', maxLength } },
  });
const narrow = withNote(1000);
const wide = withNote(9000);
const fitted = defaultDisclosureRateLimit(narrow, 512);

async function inherited(limit: number | null, schema = wide, settings: Settings = {}) {
  const parameters = { disclosureRateLimit: limit };
  const { manifest } = await consortium(4, 1, { schema: narrow, parameters });
  const context = { schema, banks: manifest.banks, predecessor: manifest, spell: String };
  return proposedTerms(settings, context).parameters.disclosureRateLimit;
}

it('a successor lowers its disclosure rate limit by the bytes that its schema adds to a record', async () => {
  expect(await inherited(fitted)).toBe(defaultDisclosureRateLimit(wide, 512 + 8000));
});

it.each([null, 0, 5])('a wider schema keeps the limit %s, which always fits', async (limit) => {
  expect(await inherited(limit)).toBe(limit);
});

it('the limit stays if records do not grow, or if it is named', async () => {
  expect(await inherited(fitted, narrow)).toBe(fitted);
  expect(await inherited(fitted, withNote(10))).toBe(fitted);
  expect(await inherited(fitted, wide, { disclosureRateLimit: fitted })).toBe(fitted);
});
