// Printing for all commands. With `--json`, standard output carries exactly one JSON document and nothing
// else.

import type { Schema } from '../data/schema/schema.js';
import { isConcordatError } from '../errors/error.js';
import { exitCodeOf } from '../report/terminal/failure.js';
import { type Fact, labelledLines } from '../report/text/facts.js';
import { type Paint, paintFor } from '../report/text/paint.js';
import { partitionLines } from '../report/text/partition.js';
import { printable } from '../report/text/printable.js';
import { jsonText, printableJson } from '../system/json-file.js';

/** The `--json` option, which every command has. */
export interface JsonFlag {
  readonly json?: boolean;
}

/**
 * Returns the colours for standard output, which are plain unless it is a terminal or the environment asks
 * for them.
 */
export const stdoutPaint = (): Paint => paintFor(process.stdout, process.env);

/** Prints a JSON document to standard output, with its control and direction characters escaped. */
export const printJson = (document: object): void =>
  void process.stdout.write(printableJson(jsonText(document)));

/**
 * Prints `document` with `--json`, and otherwise a formatted page followed by an empty line. The page must be
 * escaped already.
 */
export function printPage(
  flags: JsonFlag,
  document: object,
  page: (paint: Paint) => readonly string[],
): void {
  if (flags.json) printJson(document);
  else process.stdout.write(`${page(stdoutPaint()).join('\n')}\n\n`);
}

/**
 * Prints `document` with `--json`, and otherwise plain lines. Control characters are escaped, since other
 * banks choose some of the text.
 */
export function printLines(flags: JsonFlag, document: object, lines: readonly string[]): void {
  if (flags.json) printJson(document);
  else process.stdout.write(`${lines.map((line) => printable(line)).join('\n')}\n`);
}

/**
 * Like {@link printLines}, for a command on one node. If that node runs a partition, both forms say which.
 */
export function printForNode(
  flags: JsonFlag,
  { partition }: Schema,
  document: object,
  lines: readonly string[],
): void {
  printLines(flags, { ...document, partition }, [...lines, ...partitionLines(partition)]);
}

/** Prints one escaped line to standard error, after the program's name. */
export const warn = (line: string): void => void process.stderr.write(`concordat: ${printable(line)}\n`);

/**
 * Runs a command. With `--json`, a failure that means exit code 1 is also printed as
 * `{ valid: false, code, reason }`.
 */
export async function withJsonFailure({ json }: JsonFlag, command: () => Promise<void>): Promise<void> {
  try {
    await command();
  } catch (error) {
    if (json && isConcordatError(error) && exitCodeOf(error) === 1) {
      printJson({ valid: false, code: error.code, reason: error.message });
    }
    throw error;
  }
}

/** Prints the document with `--json`, and otherwise a page of labelled facts. */
export const printFacts = (flags: JsonFlag, document: object, facts: readonly Fact[]): void =>
  printPage(flags, document, (paint) => ['', ...labelledLines(facts, paint)]);
