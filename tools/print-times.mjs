// Prints where `.ci/run` has spent its time.
//
//   node tools/print-times.mjs STEPS FILES
//
// Both files have one line of tab-separated cells for each entry, and all times are in seconds. STEPS has a step's start, its
// duration and its command. FILES is what test/runner/processor-time.ts writes.
import { readFileSync } from 'node:fs';

const SLOWEST_FILES = 10;

const rowsOf = (file) =>
  readFileSync(file, 'utf8')
    .split('\n')
    .filter(Boolean)
    .map((line) => line.split('\t'));

/** Formats seconds as minutes and seconds, in a column of fixed width. */
function clock(seconds) {
  const whole = Math.round(seconds);
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`.padStart(7);
}

function printSteps(file) {
  const steps = rowsOf(file)
    // The shell writes a duration with the decimal mark of its locale.
    .map(([start, duration, command]) => ({
      start: Number(start),
      duration: Number(duration.replace(',', '.')),
      command,
    }))
    .sort((a, b) => a.start - b.start);
  const end = Math.max(...steps.map(({ start, duration }) => start + duration));
  console.log(
    `== The start and the duration of each step, of ${clock(end).trim()} in all. Some steps overlap.`,
  );
  for (const { start, duration, command } of steps) {
    console.log(`${clock(start)}${clock(duration)}  ${command.replace(/ (-- )?--reporter.*/, '')}`);
  }
}

function printSlowestFiles(file) {
  const tests = rowsOf(file)
    .map(([own, children, path]) => ({ seconds: Number(own) + Number(children), path }))
    .sort((a, b) => b.seconds - a.seconds);
  const total = tests.reduce((sum, { seconds }) => sum + seconds, 0);
  console.log(`== The test files with the most processor time, of ${clock(total).trim()} in all`);
  for (const { seconds, path } of tests.slice(0, SLOWEST_FILES)) console.log(`${clock(seconds)}  ${path}`);
}

const [steps, files] = process.argv.slice(2);
printSteps(steps);
console.log();
printSlowestFiles(files);
console.log();
