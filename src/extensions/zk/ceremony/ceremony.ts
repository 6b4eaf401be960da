// The two-phase trusted setup for Groth16 of Bowe, Gabizon and Miers (2017): powers of tau, then the
// circuit's key. snarkjs computes the contributions. We add a hash-chained transcript in which banks sign
// their contributions, and require f + 1 contributors and a public random beacon in each phase.
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import type { VerificationKey } from '../../../crypto/proofs/groth16.js';
import { makeDirectory, PUBLIC_FOLDER } from '../../../system/output.js';
import { digestOf, keyOf, readBounded } from '../tools/formats.js';
import type { Job } from '../tools/jobs.js';
import { throwZkError, withFile } from '../tools/zk-error.js';
import { circuitFor, fileName, readCeremonyState, replaceFile, transcriptIn, verifyThen } from './folder.js';
import type { CeremonyOptions } from './options.js';
import { BEACON_DELAY, recordsOf } from './records.js';
import {
  BEACON,
  beaconSeed,
  type CeremonyState,
  contributorsOf,
  headAfter,
  parseTranscript,
  type Step,
  throwInvalid,
  throwRefused,
  validateTranscript,
} from './transcript.js';

/** A bank that may contribute. */
export interface CeremonyBank {
  /** The bank's name. */
  readonly id: string;
  /** The bank's Ed25519 public key, 32 bytes. */
  readonly identity: Uint8Array;
}

/** The terms of a ceremony, which are fixed before the first contribution. */
export interface CeremonyTerms {
  /** All banks of the consortium, 1 to 256. */
  readonly banks: readonly CeremonyBank[];
  /**
   * A description of the two beacons, in at most 500 characters. A beacon is a future public random value
   * that will close a phase.
   */
  readonly beaconSource: string;
  /**
   * Whether this is a dry run, on a circuit of three constraints. It takes only seconds, but its keys
   * cannot prove statistics.
   */
  readonly practice?: boolean;
}

/** The signing identity of a contributing bank. */
export interface Contributor {
  /** The bank's Ed25519 public key, which must be listed in the terms. */
  readonly identity: Uint8Array;
  /** Signs 32 bytes with that key. */
  sign(digest: Uint8Array): Uint8Array;
}

/** The state of one of the two phases. */
export interface CeremonyPhase {
  /** The names of the banks that have contributed, in order of contribution. */
  readonly contributors: readonly string[];
  /**
   * The public random value that closed the phase, in hex, or null if the phase is not closed. A person must
   * check that it is the value that `beaconSource` describes.
   */
  readonly beacon: string | null;
}

/** The state of a ceremony. Digests are in hex. */
export interface CeremonyStatus
  extends Required<Omit<CeremonyTerms, 'banks'>>,
    Pick<CeremonyState, 'needed' | 'open'> {
  /** The digest of the circuit. */
  readonly circuit: string;
  /** The digest of the terms. */
  readonly id: string;
  /** The digest of the terms and all steps. Banks compare it to confirm that they saw the same ceremony. */
  readonly head: string;
  /** The names of the banks. */
  readonly banks: readonly string[];
  /** The states of phases 1 and 2. */
  readonly phases: readonly CeremonyPhase[];
  /** The resulting verification key, or null until both phases are closed. */
  readonly key: VerificationKey | null;
}

function statusOf(
  { transcript, id, head, needed, open, phases }: CeremonyState,
  key: VerificationKey | null = null,
): CeremonyStatus {
  const { circuit, practice, beaconSource, banks } = transcript;
  return {
    id: toHex(id),
    head: toHex(head),
    circuit,
    practice,
    beaconSource,
    banks: banks.map((bank) => bank.id),
    needed,
    open,
    phases: [phases[1], phases[2]].map((steps) => ({
      contributors: contributorsOf(steps),
      beacon: steps.flatMap(({ step }) => ('beacon' in step ? step.beacon : []))[0] ?? null,
    })),
    key,
  };
}

const jsonOf = (document: object): string => `${JSON.stringify(document, null, 2)}\n`;
const rosterOf = (banks: readonly CeremonyBank[]) =>
  banks.map(({ id, identity }) => ({ id, identity: toHex(identity) })).sort((a, b) => (a.id < b.id ? -1 : 1));

/** Returns the verification key of a finished ceremony, and the names and contents of its output files. */
function resultOf({ transcript, head }: CeremonyState, zkey: Buffer) {
  const key = keyOf(zkey, 'proving.zkey');
  const document = {
    format: 'concordat-verification-key',
    version: 1,
    circuit: transcript.circuit,
    ceremony: toHex(head),
    digest: toHex(key.digest),
    key: toHex(key.bytes),
  };
  return {
    key,
    files: Object.entries({ 'proving.zkey': zkey, 'verification-key.json': Buffer.from(jsonOf(document)) }),
  };
}

/**
 * Starts a ceremony by writing its terms into the folder. The caller gains no influence on the keys.
 * @throws {@link CeremonyError}, {@link ZkError}
 */
export async function startCeremony(
  options: CeremonyOptions,
  { banks, beaconSource, practice = false }: CeremonyTerms,
): Promise<CeremonyStatus> {
  const file = transcriptIn(options.folder);
  const circuit = (await circuitFor(practice, options)).digest;
  if (existsSync(file)) throwRefused(`${file} exists already, and is not overwritten`);
  const text = jsonOf({
    format: 'concordat-ceremony',
    version: 1,
    practice,
    circuit,
    nonce: toHex(randomBytes(32)),
    beaconSource,
    banks: rosterOf(banks),
    steps: [],
  });
  const state = validateTranscript(parseTranscript(text, file));
  withFile(options.folder, () => makeDirectory(options.folder, PUBLIC_FOLDER));
  replaceFile(file, text);
  return statusOf(state);
}

/**
 * Verifies the ceremony, runs `jobs` to create the next step's file, and appends the step to the transcript.
 * The transcript is written last, so an interrupted step has no effect.
 */
async function takeStep(
  options: CeremonyOptions,
  state: CeremonyState,
  seed: string | null,
  jobs: (from: string, to: string) => Job[],
  stepOf: (made: Pick<Step, 'file' | 'record'>) => Step,
): Promise<{ next: CeremonyState; bytes: Buffer }> {
  const { folder } = options;
  const phase = state.open!;
  const { circuit, bytes } = await verifyThen(options, state, jobs);
  const record = recordsOf(bytes, phase, circuit, [
    ...state.phases[phase].map((numbered) => numbered.seed),
    seed,
  ])?.at(-1);
  if (record === undefined) {
    throwZkError({ code: 'ZK_TOOL_FAILED', reason: 'malformed file' }, 'snarkjs made a malformed file');
  }
  const step = stepOf({ file: digestOf(bytes), record });
  const next = validateTranscript({ ...state.transcript, steps: [...state.transcript.steps, step] });
  replaceFile(join(folder, fileName(phase, next.phases[phase].at(-1)!)), bytes);
  if (!equalBytes(readCeremonyState(folder).head, state.head)) {
    throwRefused('somebody else took a step meanwhile; run this again');
  }
  replaceFile(transcriptIn(folder), jsonOf(next.transcript));
  return { next, bytes };
}

/**
 * Verifies the ceremony, and adds this bank's signed contribution to the open phase, unless the bank has
 * already contributed to it. The contribution's secret comes from the system's random generator, in a process
 * that exits after the step. The secret may still reach swap space or a core dump.
 * @throws {@link CeremonyError}, {@link ZkError}
 */
export async function contribute(
  options: CeremonyOptions,
  contributor: Contributor,
): Promise<CeremonyStatus> {
  const state = readCeremonyState(options.folder);
  const phase = state.open ?? throwRefused('the ceremony is finished');
  const bank =
    state.transcript.banks.find((each) => each.identity === toHex(contributor.identity))?.id ??
    throwRefused('this key belongs to none of the ceremony’s banks');
  if (contributorsOf(state.phases[phase]).includes(bank)) return verifyCeremony(options);
  const { next } = await takeStep(
    options,
    state,
    null,
    (from, to) => [{ kind: 'contribute', phase, from, to }],
    (made) => {
      const unsigned = { bank, ...made, signature: '' };
      return { ...unsigned, signature: toHex(contributor.sign(headAfter(state.head, unsigned))) };
    },
  );
  return statusOf(next);
}

/**
 * Verifies the ceremony and closes the open phase with a public random value. Anybody may do this. Closing
 * phase 2 writes `proving.zkey` and `verification-key.json`. Calling it again with the beacon of the last
 * step is safe: it adds no step, and rewrites those two files if the ceremony is finished.
 * @param beacon 16 to 128 bytes in lower-case hex
 * @throws {@link CeremonyError}, {@link ZkError}
 */
export async function finishPhase(options: CeremonyOptions, beacon: string): Promise<CeremonyStatus> {
  if (!BEACON.test(beacon)) throwRefused('a beacon is 16 to 128 bytes in hex');
  const state = readCeremonyState(options.folder);
  const last = state.transcript.steps.at(-1);
  const isRepeated = last !== undefined && 'beacon' in last && last.beacon === beacon;
  const { next, bytes } = isRepeated
    ? { next: state, ...(await verifyThen(options, state)) }
    : await close(options, state, beacon);
  if (next.open !== null) return statusOf(next);
  const { key, files } = resultOf(next, bytes);
  for (const [name, content] of files) replaceFile(join(options.folder, name), content);
  return statusOf(next, key);
}

function close(options: CeremonyOptions, state: CeremonyState, beacon: string) {
  const phase = state.open ?? throwRefused('the ceremony is finished');
  const { length } = state.phases[phase];
  if (length < state.needed) {
    throwRefused(`phase ${phase} needs contributions of ${state.needed} banks, and has ${length}`);
  }
  if (statusOf(state).phases[0]!.beacon === beacon) {
    throwRefused('this beacon closed phase 1; phase 2 needs a later one');
  }
  const seed = beaconSeed(state.head, phase, beacon);
  const job = { kind: 'beacon', phase, beacon: seed, delay: BEACON_DELAY } as const;
  const jobs = (from: string, to: string): Job[] =>
    phase === 2
      ? [{ ...job, from, to }]
      : [
          { ...job, from, to: `${to}.raw` },
          { kind: 'prepare', from: `${to}.raw`, to },
        ];
  return takeStep(options, state, seed, jobs, (made) => ({ beacon, ...made }));
}

/**
 * Verifies a finished or unfinished ceremony. It checks:
 * - the signatures and the number of contributors in each phase;
 * - that each phase's last file contains exactly the signed contributions and follows from them;
 * - that the keys are for the circuit of this version of the package;
 * - that the output files of a finished ceremony are its result.
 * @param banks the banks that the terms must list. Without them the result says nothing about who
 * contributed, since anybody can invent banks.
 * @throws {@link CeremonyError}, {@link ZkError}
 */
export async function verifyCeremony(
  options: CeremonyOptions,
  banks?: readonly CeremonyBank[],
): Promise<CeremonyStatus> {
  const state = readCeremonyState(options.folder);
  const { transcript, open } = state;
  if (banks && jsonOf(rosterOf(banks)) !== jsonOf(transcript.banks)) {
    throwInvalid(0, 'they name other banks or keys than were given');
  }
  const { bytes } = await verifyThen(options, state);
  if (open !== null) return statusOf(state);
  const { key, files } = resultOf(state, bytes);
  for (const [name, content] of files) {
    if (!readBounded(join(options.folder, name)).equals(content)) {
      throwInvalid(transcript.steps.length, `${name} is not its result`);
    }
  }
  return statusOf(state, key);
}
