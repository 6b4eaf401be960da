import { isConcordatError } from '../crypto/encoding/error.js';
import { jsonText } from '../report/artifacts.js';
import { exitCodeOf } from '../report/terminal/failure.js';
import { printable } from '../report/terminal/printable.js';

/** Writes one line to standard output, whoever chose its words. */
export const say = (line: string): void => void process.stdout.write(`${printable(line)}\n`);

/** {@link say}; to standard error where `--json` keeps standard output for its document. */
export const linePrinter = ({ json }: { readonly json?: boolean }): typeof say =>
  json ? (line) => void process.stderr.write(`${printable(line)}\n`) : say;

/** Runs a command; with `--json` what does not verify is told on stdout too. */
export async function withJsonFailure(
  isJson: boolean | undefined,
  command: () => Promise<void>,
): Promise<void> {
  try {
    await command();
  } catch (error) {
    if (isJson && isConcordatError(error) && exitCodeOf(error) === 1)
      process.stdout.write(jsonText({ valid: false, code: error.code, reason: error.message }));
    throw error;
  }
}
