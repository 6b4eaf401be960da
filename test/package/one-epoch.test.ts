import { describe, expect, it } from 'vitest';
import { ROUTES } from '../../src/protocol/wire/routing.js';
import { blocksOf, textOf } from './documents.js';

const page = textOf('docs/explanation/architecture.md#one-epoch-in-the-code');
const OMISSION = '// …\n';

/** Returns a text's lines without their indentation, each between two line ends. Blank lines are left out. */
function plainLines(text: string): string {
  const lines = text.split('\n').map((line) => line.trim());
  return `\n${lines.filter((line) => line !== '').join('\n')}\n`;
}

describe('docs/explanation/architecture.md', () => {
  const excerpts = blocksOf(page).filter(({ language }) => language === 'typescript');

  it.each(excerpts)('quotes its source at line $line, and marks every omission', ({ code }) => {
    const [heading, ...quoted] = code.split('\n');
    const source = plainLines(textOf(heading!.slice('// '.length)));

    let position = 0;
    for (const passage of quoted.join('\n').split(OMISSION).map(plainLines)) {
      const start = source.indexOf(passage, position);
      expect(start, `${heading} lacks${passage}`).not.toBe(-1);
      position = start + passage.length - 1;
    }
  });

  it('names only messages that exist', () => {
    const rows = page.match(/^\|.*/gm)!;
    const named = rows.flatMap((row) => row.match(/(?<=`)[a-z-]+(?=`)/g) ?? []);
    expect(named).toEqual(expect.arrayContaining(['draft', 'seal']));
    expect(Object.keys(ROUTES)).toEqual(expect.arrayContaining(named));
  });
});
