// Measures whole epochs with two builds, one after the other, and prints the comparison for a contributor.
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { describeHost } from '../machine.js';
import { writeSection } from '../sections.js';
import { type Built, buildHere, buildOf } from './build.js';
import { type Context, compareRows } from './comparison.js';
import type { Run } from './jobs.js';
import { once, runInProcess } from './runner.js';
import { SECTIONS, SKIPPABLE } from './tables.js';

interface Flags {
  readonly against: string;
  readonly now?: string;
  readonly only?: readonly string[];
  readonly skip?: readonly string[];
  readonly out?: string;
}

const someOf =
  (known: readonly string[]) =>
  (text: string, earlier: string[] = []): string[] => {
    const names = text.split(',');
    if (!names.every((name) => known.includes(name)))
      throw new InvalidArgumentError(`Choose from ${known.join(', ')}.`);
    return [...earlier, ...names];
  };

const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

const runnerOf = ({ folder, name }: Built): Run =>
  once((job, options) => {
    console.error(`${name}: ${job} ${JSON.stringify(options).slice(0, 120)}`);
    return runInProcess(folder, job, options);
  });

async function compare(flags: Flags): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'concordat-bench-'));
  process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => process.exit(128 + constants.signals[signal]));
  const before = buildOf(flags.against, join(scratch, 'before'));
  const now = flags.now === undefined ? buildHere() : buildOf(flags.now, join(scratch, 'now'));
  const context: Context = {
    before: runnerOf(before),
    now: runnerOf(now),
    skipped: new Set(flags.skip),
    scratch,
    flights: process.env.CONCORDAT_TEST_DATA && `${process.env.CONCORDAT_TEST_DATA}/data/flights`,
    onFailure: ({ what }, error) => {
      console.error(`bench: ${what}: ${reasonOf(error)}`);
      process.exitCode = 1;
    },
  };
  const builds = `\`npm run bench -- --against\` measured this. *Before* is ${before.name}, *now* is ${now.name}. The machine:`;
  for (const [name, { title, about, rows }] of Object.entries(SECTIONS)) {
    if (flags.only && !flags.only.includes(name)) continue;
    const section = [`# ${title}`, builds, describeHost(), about, await compareRows(rows, context)].join(
      '\n\n',
    );
    console.log(`${section}\n`);
    if (flags.out !== undefined) writeSection(flags.out, section);
  }
}

const command = new Command('npm run bench --')
  .description('Compare the epochs of two builds. Without options, benchmark the cryptography instead.')
  .requiredOption(
    '--against <commit|folder>',
    'the earlier build: a commit, or a folder that is already built',
  )
  .option('--now <commit|folder>', 'the other build (default: the working tree, built first)')
  .option(
    '--only <section,…>',
    `sections to measure: ${Object.keys(SECTIONS).join(', ')}`,
    someOf(Object.keys(SECTIONS)),
  )
  .option(
    '--skip <row,…>',
    `rows, and points of the scaling fits, to skip: ${SKIPPABLE.join(', ')}`,
    someOf(SKIPPABLE),
  )
  .option('--out <file>', 'also write the sections to this file')
  .addHelpText(
    'after',
    '\nThe flights are measured if CONCORDAT_TEST_DATA names a folder with data/flights/20111201-claims.tsv.gz.',
  )
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));

await compare(command.parse().opts<Flags>()).catch((error) => {
  console.error(`bench: ${reasonOf(error)}`);
  process.exitCode = 2;
});
