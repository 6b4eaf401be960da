import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { concordat } from '../../cli/built.js';
import { founded, KEYS, World } from './world.js';

let world: World;
beforeEach(() => {
  world = new World();
});
afterEach(() => world.remove());

async function told(): Promise<string> {
  world.write('a/data.csv', 'k,v\nx,1\ny,2\n');
  const { code, stderr } = await concordat(world.at('a'), 'node', 'check');
  expect(code).toBe(2);
  return stderr;
}

it('node check refuses an export below minRows', async () => {
  await world.configure({ minRows: 3 });
  world.write('a/data.csv', 'k,v\n1,1\n2,2\n');
  const { code, stderr } = await concordat(world.at('a'), 'node', 'check');
  expect(code).toBe(2);
  expect(stderr).toContain('the export has 2 rows, but "minRows" is 3');
});

describe('node check, of rows that cannot be read,', () => {
  it('suggests data.skipBadRows, and neither --skip-bad-rows nor running node check', async () => {
    await world.configure();
    const text = await told();
    expect(text).toContain('; data.skipBadRows leaves such rows out');
    expect(text).toContain('; 1 more fault\n');
    expect(text).not.toMatch(/--skip-bad-rows|node check/);
  });

  it('refuses data.skipBadRows if absence is a vote', async () => {
    await world.configure({ data: { source: 'data.csv', skipBadRows: true } });
    const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
    const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['k'], fields });
    world.write('a/manifest.json', manifestDocument(founded(KEYS, schema)));
    expect(await told()).toContain('; data.skipBadRows is refused');
  });
});
