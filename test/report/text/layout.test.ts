import { describe, expect, it } from 'vitest';
import { wrapped } from '../../../src/report/text/layout.js';

describe('wrapped text', () => {
  it.each([
    '`concordat node --config north/node.json`',
    "`npx --no concordat export --config 'North  Bank/node.json'`",
    "`concordat node --config 'North'\\''s `own` bank/node.json'`",
    '`concordat node --config "C:\\North Bank\\node.json"`',
  ])('keeps %s on one line', (command) => {
    expect(wrapped(`first run ${command}, and then wait`, 10)).toEqual([
      'first run',
      `${command},`,
      'and then',
      'wait',
    ]);
  });

  it('breaks other text in backticks, and a command that never ends', () => {
    expect(wrapped('`one two` `concordat node', 5)).toEqual(['`one', 'two`', '`concordat', 'node']);
  });
});
