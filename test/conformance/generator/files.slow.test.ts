import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { generateFiles } from './files.js';

it('the conformance vectors are what the generator writes', async () => {
  for (const [path, text] of await generateFiles())
    expect(readFileSync(path, 'utf8') === text, path).toBe(true);
});
