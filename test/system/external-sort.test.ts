import { readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { sortTexts } from '../../src/system/external-sort.js';
import { Folder } from '../cli/folder.js';

function useTemporaryFolder(path: string): void {
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, path);
  onTestFinished(() => void vi.unstubAllEnvs());
}

const keyed = (texts: readonly string[]) => texts.map((text) => ({ key: text, text }));

describe('sortTexts', () => {
  it('sorts as an array does, whatever the length of a run', () => {
    const text = fc.string({ unit: 'binary', minLength: 1, maxLength: 3 });
    const key = fc.oneof(text, fc.constantFrom('', '\n', '\0', '\ud800'));
    const texts = fc.uniqueArray(fc.record({ key, text }), { selector: (each) => each.key, size: 'medium' });
    fc.assert(
      fc.property(texts, fc.integer({ min: 1, max: 100 }), (each, runBytes) => {
        const sorted = each.toSorted((a, b) => (a.key < b.key ? -1 : 1));
        expect([...sortTexts(each, runBytes)]).toEqual(sorted.map((one) => one.text));
      }),
    );
  });

  it('merges runs of several blocks, from a file that has no name', () => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    useTemporaryFolder(folder.path);
    const texts = Array.from({ length: 5000 }, (_, i) => String((i * 7919) % 4001));
    const sorted = sortTexts(keyed(texts), 3000);
    const first = sorted.next().value;
    expect(readdirSync(folder.path)).toEqual([]);
    expect([first, ...sorted]).toEqual(texts.toSorted());
  });

  it('yields an empty text at once', () => {
    expect([...sortTexts(keyed(['b', 'a', '']))]).toEqual(['', 'a', 'b']);
  });

  it('needs the temporary folder only beyond one run, and names it if that fails', () => {
    useTemporaryFolder('/no/such/folder');
    expect([...sortTexts(keyed(['b', 'a']), 3)]).toEqual(['a', 'b']);
    expect(() => [...sortTexts(keyed(['b', 'a']), 1)]).toThrow(/folder.*no such file or directory/);
  });
});
