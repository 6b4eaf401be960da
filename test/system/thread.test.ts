import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const SOURCES = join(import.meta.dirname, '../../src');

it('lets no thread that receives messages await at its top level, where Deno would drop them', () => {
  const listeners = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('worker.ts'))
    .map((path) => ({ path, text: readFileSync(join(SOURCES, path), 'utf8') }))
    .filter(({ text }) => /parentPort!?\.(on|once)\(|\b(on|once)\(parentPort/.test(text));
  expect(listeners).not.toEqual([]);
  const awaiting = listeners.filter(({ text }) => /^(?![\s/])(?!.*\basync\b).*\bawait\b/m.test(text));
  expect(awaiting.map(({ path }) => path)).toEqual([]);
});
