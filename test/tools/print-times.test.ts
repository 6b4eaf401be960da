import { execFileSync } from 'node:child_process';
import { afterAll, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

it('lists the steps in the order of their start, and the ten files that took longest with their children', () => {
  const steps = folder.write('steps', '70\t4,6\tnpm run lint\n9\t119.7\tnpm test -- --reporter=json\n');
  const quick = Array.from({ length: 11 }, (_, i) => `${i + 1}.00\t0.00\tquick-${i + 1}.ts\n`);
  const files = folder.write('files', `${quick.join('')}0.50\t60.50\tparent.ts\n`);
  const output = execFileSync(process.execPath, ['tools/print-times.mjs', steps, files], { cwd: ROOT });
  const [stepLines, fileLines] = String(output)
    .split('\n\n')
    .map((part) => part.split('\n').map((line) => line.trim().replaceAll(/ +/g, ' ')));

  expect(stepLines).toEqual([
    expect.stringContaining('2:09'),
    '0:09 2:00 npm test',
    '1:10 0:05 npm run lint',
  ]);
  expect(fileLines!.slice(0, 3)).toEqual([
    expect.stringContaining('2:07'),
    '1:01 parent.ts',
    '0:11 quick-11.ts',
  ]);
  expect(fileLines!.slice(10)).toEqual(['0:03 quick-3.ts']);
});
