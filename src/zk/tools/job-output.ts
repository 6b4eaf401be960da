import { existsSync, readFileSync, statSync } from 'node:fs';
import { digestOf } from './formats.js';
import { zkError } from './zk-error.js';

/** A job of snarkjs that writes the file `to`, in most cases from the file `from`. */
export interface WritingJob {
  readonly kind: string;
  readonly from?: string;
  readonly to: string;
}

const digestAt = (file: string | undefined): string | null =>
  file !== undefined && existsSync(file) && statSync(file).size > 0 ? digestOf(readFileSync(file)) : null;

/**
 * Runs a function of snarkjs that writes a file, and checks that it did. snarkjs reports several failures only by returning −1 or
 * false, sometimes after it has created the file.
 * @throws `ZK_TOOL_FAILED` if it returns −1 or false, or if the file is missing, empty, as it was before, or a copy of the input
 */
export async function writeChecked(
  { kind, from, to }: WritingJob,
  write: () => Promise<unknown>,
): Promise<true> {
  const fail = (what: string): never => {
    const reason = `the step "${kind}" ${what}`;
    return zkError({ code: 'ZK_TOOL_FAILED', reason }, reason);
  };
  const before = digestAt(to);
  const returned = await write();
  if (returned === -1 || returned === false) fail(`returned ${returned}`);
  const after = digestAt(to);
  if (after === null) fail('wrote no file');
  if (after === before) fail('left its output file unchanged');
  if (after === digestAt(from)) fail('wrote a copy of its input');
  return true;
}
