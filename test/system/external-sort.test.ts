import { readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { sortTexts } from '../../src/system/external-sort.js';
import { Folder } from '../cli/folder.js';

function useTemporaryFolder(path: string): void {
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, path);
  onTestFinished(() => void vi.unstubAllEnvs());
}

describe('sortTexts', () => {
  it('sorts as an array does, whatever the length of a run', () => {
    const texts = fc.array(fc.string({ unit: 'binary', maxLength: 3 }), { size: 'medium' });
    fc.assert(
      fc.property(texts, fc.integer({ min: 1, max: 100 }), (each, runLength) => {
        expect([...sortTexts(each, runLength)]).toEqual(each.toSorted());
      }),
    );
  });

  it('merges runs of several blocks, from a file that has no name', () => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    useTemporaryFolder(folder.path);
    const texts = Array.from({ length: 5000 }, (_, i) => String((i * 7919) % 4001));
    const sorted = sortTexts(texts, 3000);
    const first = sorted.next().value;
    expect(readdirSync(folder.path)).toEqual([]);
    expect([first, ...sorted]).toEqual(texts.toSorted());
  });

  it('needs the temporary folder only beyond one run, and names it if that fails', () => {
    useTemporaryFolder('/no/such/folder');
    expect([...sortTexts(['b', 'a'], 3)]).toEqual(['a', 'b']);
    expect(() => [...sortTexts(['b', 'a'], 1)]).toThrow(/folder.*no such file or directory/);
  });
});
