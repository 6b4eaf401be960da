import { writeFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { practiceCircuit } from '../../../src/extensions/zk/tools/compile.js';
import { type Job, runJobs, runJobsSync, writeChecked } from '../../../src/extensions/zk/tools/jobs.js';
import { Folder } from '../../cli/folder.js';

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
});
afterEach(() => folder.remove());

const failure = (reason: string) => ({
  code: 'ZK_TOOL_FAILED',
  detail: { reason: expect.stringContaining(reason) },
});

describe('a step of snarkjs that writes a file', () => {
  /** Runs a step that writes `written`, unless that is null, over `old`. */
  function step(returned: unknown, written: string | null, old?: string): Promise<true> {
    const job = { kind: 'contribute', from: folder.at('from'), to: folder.at('to') };
    writeFileSync(job.from, 'input');
    if (old) writeFileSync(job.to, old);
    return writeChecked(job, async () => {
      if (written !== null) writeFileSync(job.to, written);
      return returned;
    });
  }

  it.each<[string, Parameters<typeof step>]>([
    ['returned -1', [-1, 'output']],
    ['returned false', [false, 'output']],
    ['wrote no file', [undefined, null]],
    ['wrote no file', [undefined, '']],
    ['left its output file unchanged', [undefined, null, 'stale']],
    ['wrote a copy of its input', [new Uint8Array(64), 'input']],
  ])('fails if it %s', (reason, how) => expect(step(...how)).rejects.toMatchObject(failure(reason)));

  it('succeeds with a new file, also if it returns nothing', async () => {
    expect(await step(undefined, 'output', 'stale')).toBe(true);
  });
});

describe('the real snarkjs', { timeout: 120_000 }, () => {
  it('fails to derive a key from powers that were not prepared, which it reports as -1', async () => {
    const { r1cs, power } = await practiceCircuit();
    const jobs: Job[] = [
      { kind: 'first-powers', power, to: folder.at('powers') },
      { kind: 'first-key', r1cs, powers: folder.at('powers'), to: folder.at('key') },
    ];
    await expect(runJobs(jobs, () => {})).rejects.toMatchObject(failure('"first-key" returned -1'));
  });

  it('fails to apply a beacon with too short a delay, which it reports as false', () => {
    const [from, to] = [folder.at('from'), folder.at('to')];
    expect(() => runJobsSync([{ kind: 'beacon', phase: 2, from, to, beacon: 'ab', delay: 9 }])).toThrow(
      '"beacon" returned false',
    );
  });
});
