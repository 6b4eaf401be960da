import { printable } from '../report/terminal/printable.js';

/** Writes one line to standard output, whoever chose its words. */
export const say = (line: string): void => void process.stdout.write(`${printable(line)}\n`);

/** {@link say}; to standard error where `--json` keeps standard output for its document. */
export const sayBeside = ({ json }: { readonly json?: boolean }): typeof say =>
  json ? (line) => void process.stderr.write(`${printable(line)}\n`) : say;

/** The fact that stands with whatever was verified under the manifest of a rehearsal. */
export const REHEARSAL_FACT: [string, string] = [
  'Rehearsal',
  'one process made the keys of all banks: it proves nothing to others',
];
