// Reads and writes a ceremony's folder, and verifies its files with snarkjs.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PUBLIC_FILE, writeAtomically } from '../../../system/output.js';
import { type Circuit, practiceCircuit, statisticsCircuit } from '../tools/compile.js';
import { digestOf, readBounded } from '../tools/formats.js';
import { type Job, runJobs } from '../tools/jobs.js';
import { withFile } from '../tools/zk-error.js';
import type { CeremonyOptions } from './options.js';
import { recordsOf } from './records.js';
import {
  type CeremonyState,
  type NumberedStep,
  parseTranscript,
  throwInvalid,
  validateTranscript,
} from './transcript.js';

/** Returns the path of the transcript in a ceremony's folder. */
export const transcriptIn = (folder: string): string => join(folder, 'transcript.json');

/**
 * Returns the name of a step's file. It includes part of the file's digest, so that a concurrent step with
 * the same number cannot overwrite it.
 */
export const fileName = (phase: 1 | 2, { number, step }: Pick<NumberedStep, 'number' | 'step'>): string =>
  `${String(number).padStart(3, '0')}-${step.file.slice(0, 8)}.${phase === 1 ? 'ptau' : 'zkey'}`;

/**
 * Reads and validates the transcript in a folder.
 * @throws `ZK_FILE_UNUSABLE`, `CEREMONY_INVALID`
 */
export const readCeremonyState = (folder: string): CeremonyState =>
  validateTranscript(
    parseTranscript(readBounded(transcriptIn(folder), 1 << 20).toString(), transcriptIn(folder)),
  );

/** Writes a file of the ceremony atomically. All of them are public. */
export function replaceFile(path: string, content: Uint8Array | string): void {
  withFile(path, () => writeAtomically(path, content, { mode: PUBLIC_FILE }));
}

/** Compiles the practice circuit or the circuit of statistics. */
export function circuitFor(practice: boolean, { progress }: CeremonyOptions): Promise<Circuit> {
  progress?.('compiling the circuit');
  return practice ? practiceCircuit() : statisticsCircuit();
}

/**
 * Reads the last file of a phase, and checks that it contains exactly the contributions that the transcript
 * lists. Verifying the file alone is not enough: its author could have restarted the phase and made every
 * contribution alone.
 */
function latestFile(folder: string, phase: 1 | 2, steps: readonly NumberedStep[], circuit: Circuit): Buffer {
  const last = steps.at(-1)!;
  const name = fileName(phase, last);
  const bytes = readBounded(join(folder, name));
  if (digestOf(bytes) !== last.step.file) {
    throwInvalid(last.number, `${name} is not the file that the transcript names`);
  }
  const records = recordsOf(
    bytes,
    phase,
    circuit,
    steps.map(({ seed }) => seed),
  );
  if (!steps.every(({ step }, i) => step.record === records?.[i])) {
    throwInvalid(last.number, `${name}${signerOf(last)} does not hold the contributions of the transcript`);
  }
  return bytes;
}

const signerOf = ({ step }: NumberedStep): string => ('bank' in step ? `, signed by ${step.bank},` : '');

const ACTIVITIES: Readonly<Record<Job['kind'], string>> = {
  'check-powers': 'checking phase 1',
  'check-key': 'checking phase 2',
  'first-powers': 'beginning phase 1',
  'first-key': 'deriving the beginning of phase 2',
  contribute: 'contributing',
  beacon: 'applying the beacon',
  prepare: 'transforming the powers of tau, which takes longest',
  prove: 'proving',
};

/**
 * Verifies all steps so far, and then optionally runs further jobs. Both work on private copies, so that
 * nobody can change a file between its check and its use.
 *
 * @param more returns the jobs that create the file `to` from the latest file
 * @returns the circuit, and the new file or else the latest one; empty if there is none
 * @throws `CEREMONY_INVALID`, `ZkError`
 */
export async function verifyThen(
  options: CeremonyOptions,
  state: CeremonyState,
  more?: (from: string, to: string) => Job[],
): Promise<{ circuit: Circuit; bytes: Buffer }> {
  const { transcript, phases, open } = state;
  const circuit = await circuitFor(transcript.practice, options);
  if (circuit.digest !== transcript.circuit) {
    throwInvalid(0, 'they name another circuit than this version has');
  }
  if (!more && transcript.steps.length === 0) return { circuit, bytes: Buffer.alloc(0) };
  const work = withFile(tmpdir(), () => mkdtempSync(join(tmpdir(), 'concordat-ceremony-')));
  try {
    const powers = join(work, 'powers');
    const first = join(work, 'first');
    const key = join(work, 'key');
    const made = join(work, 'made');
    const copy = (phase: 1 | 2, to: string): boolean => {
      if (phases[phase].length === 0) return false;
      withFile(to, () => writeFileSync(to, latestFile(options.folder, phase, phases[phase], circuit)));
      return true;
    };
    const jobs: Job[] = [
      copy(1, powers)
        ? { kind: 'check-powers', powers }
        : { kind: 'first-powers', power: circuit.power, to: powers },
    ];
    const hasKey = copy(2, key);
    // Each bank derives the initial key from its own compilation, which ties the final key to the circuit.
    if (open !== 1) jobs.push({ kind: 'first-key', r1cs: circuit.r1cs, powers, to: hasKey ? first : key });
    if (hasKey) jobs.push({ kind: 'check-key', first, powers, key });
    const latest = open === 1 ? powers : key;
    jobs.push(...(more?.(latest, made) ?? []));

    const report = (done: number) => done < jobs.length && options.progress?.(ACTIVITIES[jobs[done]!.kind]);
    report(0);
    const answers = await runJobs(jobs, report, options.signal);
    const failed = jobs.findIndex((_, i) => answers[i] !== true);
    if (failed >= 0) {
      const phase = jobs[failed]!.kind === 'check-key' ? 2 : 1;
      const last = phases[phase].at(-1)!;
      throwInvalid(
        last.number,
        `${fileName(phase, last)}${signerOf(last)} does not follow from its contributions`,
      );
    }
    return { circuit, bytes: readBounded(more ? made : latest) };
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
