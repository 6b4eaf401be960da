import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { textOf } from './documents.js';

const sources = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => ({ name, text: textOf(join('src', name)) }));

/** Returns each match in the sources, after the name of its file. */
function matches(pattern: RegExp): string[] {
  return sources.flatMap(({ name, text }) =>
    [...text.matchAll(pattern)].map(([found]) => `${name}: ${found}`),
  );
}

describe('the sources', () => {
  it('have no docstring that starts with a pronoun, where it should say what the thing is', () => {
    expect(matches(/\/\*\*[\s*]*(What|Who|Whose|Which|Of|Its?|Their|They)\b.*/g)).toEqual([]);
  });

  it('do not pack several declarations into one statement', () => {
    expect(matches(/\b(const|let) \[\w+(, \w+)+\] = \[(?!\.\.\.).*\];/g)).toEqual([]);
  });

  it.each(['DKG', 'DLEQ', 'AVID', 'write-ahead log', 'quorum certificate', 'reconfiguration'])(
    'can be searched for "%s", which the glossary defines',
    (term) => {
      const pattern = new RegExp(term, 'gi');
      expect(matches(pattern)).not.toEqual([]);
      expect(textOf('docs/reference/glossary.md')).toMatch(pattern);
    },
  );
});
