import { describe, expect, it } from 'vitest';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';
import { COSTS_PAGE, passageOf } from '../../../tools/measurements/passages.js';
import { CASES, measureCase } from '../../../tools/measurements/simulation-cases.js';
import { textOf } from '../../package/documents.js';

describe('the table of more banks on the page on costs', () => {
  const lines = passageOf(textOf(COSTS_PAGE), 'banks').split('\n');
  const quickRuns = CASES.filter(({ banks }) => banks === 4);

  it.each(quickRuns)('has the figures of the run %j', async (options) => {
    const cells = await measureCase(options);
    const row = lines.find((line) => line.startsWith(`| ${cells[0]} |`));
    expect(row, 'run `npm run measure -- banks`').toBe(`| ${cells.join(' | ')} |`);
  });
});

describe('a fetch', () => {
  it.each([0, 1, 7])('of %i keys has 99 bytes and 8 for each key', (keys) => {
    const ids = Array.from({ length: keys }, () => new Uint8Array(8));
    const value = new Uint8Array(32);
    const signature = new Uint8Array(64);
    const fetch = { type: 'fetch', epoch: 0, value, ids, signature } as const;
    expect(encode(messageCodec(4), fetch).length).toBe(99 + 8 * keys);
  });
});
