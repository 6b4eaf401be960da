import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { describeWithExternalData } from '../../external-data.js';
import { figuresIn, paragraphsOf, textOf } from '../../package/documents.js';

const count = (digits: string): string => Number(digits).toLocaleString('en-US');
const percent = (share: string): string => (100 * Number(share)).toFixed(1);

describeWithExternalData('the benchmark of accuracy', () => {
  it('gives the figures that the comparison with other tools quotes', () => {
    const program = ['tools/run.mjs', 'tools/bench/truth/main.ts', 'truth', '--rules-only', '--scored-only'];
    const table = execFileSync(process.execPath, program, { encoding: 'utf8' });
    const total = table.split('\n').find((row) => row.includes('all held-out days'))!;
    const [cells, voting, , , rules, , decided, votingOnDecided] = figuresIn(total);

    const paragraphs = paragraphsOf(textOf('docs/explanation/comparison.md#accuracy-against-plain-voting'));
    const paragraph = paragraphs.find((each) => each.includes('npm run bench -- truth'))!;
    expect(figuresIn(paragraph).slice(-5)).toEqual([
      count(decided!),
      count(cells!),
      percent(rules!),
      percent(votingOnDecided!),
      percent(voting!),
    ]);
  });
});
