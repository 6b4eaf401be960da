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

  // Each word with the places that deal with its meaning in the glossary. The fixed terms "dry run" and "bank
  // statement" have other meanings, and `RunEpochOptions` is named after a verb.
  it.each([
    [
      '(?<!Dry)Runs?(?!Epoch|Worker)',
      /^(consortium.signing|protocol.(runs|barrier|machine)|node.(epochs|reconciliation|storage)|sim.hosts)/,
    ],
    ['(?<!Bank)Statements?', /^(consortium|protocol|replication.core|node.ledger)/],
    ['Claims', /^(data.(base|sketch)|protocol|node|sim)/],
    ['Ballots?', /^(consortium.consensus|sim.adversaries)/],
  ])('give %s one meaning in the names of types and classes', (word, places) => {
    const declaration = `(?<=^(export )?(class|interface|type) )\\w*${word}(?![a-z])\\w*`;
    const declared = matches(new RegExp(declaration, 'gm'));
    const names = declared.map((each) => each.split(': ')[1]);
    expect(names).not.toEqual([]);
    expect(names).toEqual([...new Set(names)]);
    expect(declared.filter((each) => !places.test(each))).toEqual([]);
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
