import { readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { utf8 } from '../../src/crypto/encoding/bytes.js';
import { sortTexts } from '../../src/system/external-sort.js';
import { anyText } from '../any-text.js';
import { Folder } from '../cli/folder.js';
import { LACKS_DELETION_OF_OPEN_FILES } from '../platform.js';

function useTemporaryFolder(path: string): void {
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, path);
  onTestFinished(() => void vi.unstubAllEnvs());
}

const keyed = (texts: readonly string[]) => texts.map((text) => ({ key: utf8(text), text: utf8(text) }));
const joined = (pieces: Iterable<string>): string => [...pieces].join('');

describe('sortTexts', () => {
  it('sorts as an array does, whatever the length of a run', () => {
    const text = anyText({ maxLength: 3 }).map(utf8);
    const key = fc
      .array(fc.constantFrom(0, 1, 128, 255), { maxLength: 4 })
      .map((each) => Uint8Array.from(each));
    const texts = fc.uniqueArray(fc.record({ key, text }), {
      selector: ({ key }) => String(key),
      size: 'medium',
    });
    fc.assert(
      fc.property(texts, fc.integer({ min: 1, max: 200 }), (each, batchBytes) => {
        const sorted = each.toSorted((a, b) => Buffer.compare(a.key, b.key));
        expect(joined(sortTexts(each, batchBytes))).toBe(
          Buffer.concat(sorted.map((one) => one.text)).toString(),
        );
      }),
    );
  });

  it('sorts keys that share long prefixes, branch many times, or differ only in zeros at their end', () => {
    const branching = Array.from({ length: 30 }, (_, i) => `${'prefix'.repeat(i)}z`);
    const zeros = Array.from({ length: 40 }, (_, i) => `a${'\0'.repeat((i * 7) % 40)}`);
    const binary = Array.from({ length: 128 }, (_, i) => (255 - i).toString(2));
    const texts = [...branching, ...zeros, ...binary, 'same', 'same'];
    const lines = texts.map((text) => ({ key: utf8(text), text: utf8(`${text}\n`) }));
    expect(joined(sortTexts(lines))).toBe(`${texts.toSorted().join('\n')}\n`);
  });

  it('merges runs of several blocks into pieces of whole texts, from a file that has no name', () => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    useTemporaryFolder(folder.path);
    const texts = Array.from({ length: 4000 }, (_, i) => `${(i * 7919) % 3001}${'é'.repeat(i % 97)}\n`);
    texts.push(`${'5'.repeat(200_000)}\n`);
    const sorted = sortTexts(keyed(texts), 150_000);
    const first = sorted.next().value;
    if (!LACKS_DELETION_OF_OPEN_FILES) expect(readdirSync(folder.path)).toEqual([]);
    const pieces = [first, ...sorted];
    expect(readdirSync(folder.path)).toEqual([]);
    expect(joined(pieces)).toBe(joined(texts.toSorted()));
    expect(pieces.length).toBeGreaterThan(5);
    expect(pieces.filter((piece) => !piece.endsWith('\n'))).toEqual([]);
  });

  it('lets the caller pause before it has taken all texts', () => {
    const texts = keyed(Array.from({ length: 5000 }, String))[Symbol.iterator]();
    expect(sortTexts(texts).next().value).toBe('');
    expect(texts.next().done).toBe(false);
  });

  it('needs the temporary folder only beyond one run, and names it if that fails', () => {
    useTemporaryFolder('/no/such/folder');
    expect(joined(sortTexts(keyed(['b', 'a']), 100))).toBe('ab');
    expect(() => [...sortTexts(keyed(['b', 'a']), 1)]).toThrow(/folder.*no such file or directory/);
  });
});
