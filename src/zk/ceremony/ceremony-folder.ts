import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeAtomically } from '../../system/output.js';
import { readBounded } from '../tools/bounded-file.js';
import { type Circuit, practiceCircuit, statisticsCircuit } from '../tools/compile.js';
import { digestOf } from '../tools/formats.js';
import { type Job, runJobs } from '../tools/jobs.js';
import { withFile } from '../tools/zk-error.js';
import type { CeremonyOptions } from './ceremony-options.js';
import { recordsOf } from './records.js';
import { invalid, type Placed, parseTranscript, type Standing, standingOf } from './transcript.js';

/** Where the transcript is. */
export const transcriptIn = (folder: string): string => join(folder, 'transcript.json');

/** The file of a step. Its digest is in its name, so that one made at the same time elsewhere never replaces it. */
export const fileName = (phase: 1 | 2, { number, step }: Pick<Placed, 'number' | 'step'>): string =>
  `${String(number).padStart(3, '0')}-${step.file.slice(0, 8)}.${phase === 1 ? 'ptau' : 'zkey'}`;

/** @throws `ZK_FILE_UNUSABLE`, `CEREMONY_INVALID` */
export const readStanding = (folder: string): Standing =>
  standingOf(parseTranscript(readBounded(transcriptIn(folder), 1 << 20).toString(), transcriptIn(folder)));

/** Writes a file whole or not at all. */
export function replaceFile(path: string, content: Uint8Array | string): void {
  withFile(path, () => writeAtomically(path, content));
}

/** The circuit of a ceremony. */
export function circuitFor(practice: boolean, { progress }: CeremonyOptions): Promise<Circuit> {
  progress?.('compiling the circuit');
  return practice ? practiceCircuit() : statisticsCircuit();
}

/**
 * The last file of a phase, which must record exactly the phase's steps. That a file is sound in itself is not enough: its maker
 * could have begun anew and made all contributions in it alone.
 */
function latestFile(folder: string, phase: 1 | 2, steps: readonly Placed[], circuit: Circuit): Buffer {
  const last = steps.at(-1)!;
  const name = fileName(phase, last);
  const bytes = readBounded(join(folder, name));
  if (digestOf(bytes) !== last.step.file)
    invalid(last.number, `${name} is not the file that the transcript names`);
  const records = recordsOf(
    bytes,
    phase,
    circuit,
    steps.map(({ seed }) => seed),
  );
  if (!steps.every(({ step }, i) => step.record === records?.[i]))
    invalid(last.number, `${name}${makerOf(last)} does not hold the contributions of the transcript`);
  return bytes;
}

const makerOf = ({ step }: Placed): string => ('bank' in step ? `, signed by ${step.bank},` : '');

const DOING: Readonly<Record<Job['kind'], string>> = {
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
 * Verifies all that was done so far, and then does more. Both work on private copies: a folder that others can write to cannot
 * change between the check and the use.
 *
 * @param more jobs that make the file `to` out of the latest one
 * @returns the file made, or else the latest one; empty when there is none
 * @throws `CEREMONY_INVALID`, `ZkError`
 */
export async function verifyThen(
  options: CeremonyOptions,
  standing: Standing,
  more?: (from: string, to: string) => Job[],
): Promise<{ circuit: Circuit; bytes: Buffer }> {
  const { transcript, phases, open } = standing;
  const circuit = await circuitFor(transcript.practice, options);
  if (circuit.digest !== transcript.circuit) invalid(0, 'they name another circuit than this version has');
  if (!more && transcript.steps.length === 0) return { circuit, bytes: Buffer.alloc(0) };
  const work = withFile(tmpdir(), () => mkdtempSync(join(tmpdir(), 'concordat-ceremony-')));
  try {
    const [powers, first, key, made] = [
      join(work, 'powers'),
      join(work, 'first'),
      join(work, 'key'),
      join(work, 'made'),
    ] as const;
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
    // Everybody derives it from its own compilation: it is what ties the keys to the circuit.
    if (open !== 1) jobs.push({ kind: 'first-key', r1cs: circuit.r1cs, powers, to: hasKey ? first : key });
    if (hasKey) jobs.push({ kind: 'check-key', first, powers, key });
    const latest = open === 1 ? powers : key;
    jobs.push(...(more?.(latest, made) ?? []));

    const tell = (done: number) => done < jobs.length && options.progress?.(DOING[jobs[done]!.kind]);
    tell(0);
    const answers = await runJobs(jobs, tell, options.signal);
    const failed = jobs.findIndex((_, i) => answers[i] !== true);
    if (failed >= 0) {
      const phase = jobs[failed]!.kind === 'check-key' ? 2 : 1;
      const last = phases[phase].at(-1)!;
      invalid(last.number, `${fileName(phase, last)}${makerOf(last)} does not follow from its contributions`);
    }
    return { circuit, bytes: readBounded(more ? made : latest) };
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
