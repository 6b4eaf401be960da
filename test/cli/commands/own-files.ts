import { onTestFinished } from 'vitest';
import { recordsOf } from '../../campaign/verdicts/dry-runs.js';
import { concordat } from '../built.js';
import { Folder } from '../folder.js';

type Files = Record<string, string | object>;

/** Writes the files, and runs a command on all but the dialects and the schema among them. */
export async function runOn(files: Files, ...command: string[]) {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  for (const [name, content] of Object.entries(files)) folder.write(name, content);
  const tables = Object.keys(files).filter((name) => !/(dialect|schema)\.json$/.test(name));
  const run = await concordat(folder.path, ...command, ...tables);
  const breaks = () =>
    recordsOf(folder.text('out/breaks.csv')).map((each) => `${each.key_text} ${each.field}`);
  return { ...run, said: (run.stdout + run.stderr).replace(/\s+/g, ' '), breaks, folder };
}

/** Reconciles the files with a gate. One seed gives the same keys, whose arithmetic is then cached. */
export const compare = (files: Files, options = ['--key', 'id']) =>
  runOn(files, 'reconcile', '--seed=1', ...options, '--max-breaks', '0');
