import { mkdirSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { concordat } from '../../cli/built.js';
import { World } from '../service/world.js';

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

it('node check refuses a collapsed export, until minRows allows it', async () => {
  await world.configure();
  mkdirSync(world.at('a/results/000000'), { recursive: true });
  world.write('a/results/000000/epoch.json', { records: 5 });
  world.write('a/data.csv', 'k,v\n1,1\n2,2\n');
  const check = () => concordat(world.at('a'), 'node', 'check', '--log', 'lost');
  expect((await check()).stderr).toContain('the export has 2 rows, but the last accepted one had 5');

  world.write('a/node.json', { ...world.json('a/node.json'), minRows: 0 });
  expect((await check()).code).toBe(0);
});

it('node check asks for skipLines before the first epoch, unless the lines above the header are titles', async () => {
  const check = () => concordat(world.at('a'), 'node', 'check', '--log', 'lost');
  await world.configure();
  world.write('a/data.csv', 'Statement 17\nk,v\n1,1\n');
  expect((await check()).code).toBe(0);

  world.write('a/data.csv', 'Statement 17\nTotal debits,941.20\nk,v\n1,1\n');
  const { code, stderr } = await check();
  expect(code).toBe(2);
  expect(stderr).toMatch(/"skipLines":\s+2\s/);

  world.alter('a/node.json', { data: { source: 'data.csv', dialect: { skipLines: 2 } } });
  expect((await check()).code).toBe(0);
});

describe('node check, of rows that cannot be read,', () => {
  it('suggests neither skipping them nor running node check', async () => {
    await world.configure();
    const text = await told();
    expect(text).toContain('; 1 more fault\n');
    expect(text).not.toMatch(/skip|node check/);
  });

  it('refuses a setting that would skip them', async () => {
    await world.configure({ data: { source: 'data.csv', skipBadRows: true } });
    expect(await told()).toContain('data.skipBadRows');
  });
});
