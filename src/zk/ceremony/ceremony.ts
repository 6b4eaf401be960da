import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { VerificationKey } from '../../crypto/proofs/groth16.js';
import { readBounded } from '../tools/bounded-file.js';
import { digestOf, keyOf } from '../tools/formats.js';
import type { Job } from '../tools/jobs.js';
import { withFile, zkError } from '../tools/zk-error.js';
import {
  circuitFor,
  fileName,
  readStanding,
  replaceFile,
  transcriptIn,
  verifyThen,
} from './ceremony-folder.js';
import type { CeremonyOptions } from './ceremony-options.js';
import { BEACON_DELAY, recordsOf } from './records.js';
import {
  BEACON,
  beaconSeed,
  contributorsOf,
  headAfter,
  invalid,
  parseTranscript,
  refused,
  type Standing,
  type Step,
  standingOf,
} from './transcript.js';

/** A bank that may contribute. */
export interface CeremonyBank {
  /** Its name. */
  readonly id: string;
  /** Its public Ed25519 key, 32 bytes. */
  readonly identity: Uint8Array;
}

/** What is fixed before anybody contributes. */
export interface CeremonyTerms {
  /** All banks of the consortium, 1 to 256. */
  readonly banks: readonly CeremonyBank[];
  /** For people, in at most 500 characters: which two public random values, not yet known, will close the phases. */
  readonly beaconSource: string;
  /** With a circuit of three constraints: done in seconds, and its keys prove no statistics. */
  readonly practice?: boolean;
}

/** Who contributes. */
export interface Contributor {
  /** Its public Ed25519 key, which the terms must have. */
  readonly identity: Uint8Array;
  /** Signs 32 bytes with that key. */
  sign(digest: Uint8Array): Uint8Array;
}

/** One of the two phases. */
export interface CeremonyPhase {
  /** The banks that have contributed, in their order. */
  readonly contributors: readonly string[];
  /** What closed it, in hex, or null. That it is the value which the terms describe only a person can check. */
  readonly beacon: string | null;
}

/** Where a ceremony stands. Digests are in hex. */
export interface CeremonyStatus {
  /** The digest of the terms. */
  readonly id: string;
  /** The digest of the terms and all steps: banks that have the same one have the same ceremony. */
  readonly head: string;
  /** The digest of the circuit. */
  readonly circuit: string;
  /** As in the terms. */
  readonly practice: boolean;
  /** As in the terms. */
  readonly beaconSource: string;
  /** The names of the banks. */
  readonly banks: readonly string[];
  /** Contributions that each phase needs: f + 1, for the greatest f that so many banks tolerate. */
  readonly needed: number;
  /** The phase that takes contributions; null when both are closed. */
  readonly open: 1 | 2 | null;
  /** Both. */
  readonly phases: readonly CeremonyPhase[];
  /** The result, when both are closed. */
  readonly key: VerificationKey | null;
}

function statusOf(
  { transcript, id, head, needed, open, phases }: Standing,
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

/** The key of a finished ceremony, and the files that it is handed out in. */
function resultOf({ transcript, head }: Standing, zkey: Buffer) {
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
 * Writes the terms of a new ceremony (Bowe, Gabizon and Miers 2017) into the folder. Who does so has no part in the keys.
 * @throws {@link CeremonyError}, {@link ZkError}
 */
export async function startCeremony(
  options: CeremonyOptions,
  { banks, beaconSource, practice = false }: CeremonyTerms,
): Promise<CeremonyStatus> {
  const file = transcriptIn(options.folder);
  const circuit = (await circuitFor(practice, options)).digest;
  if (existsSync(file)) refused(`${file} exists already, and is not overwritten`);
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
  const standing = standingOf(parseTranscript(text, file));
  withFile(options.folder, () => mkdirSync(options.folder, { recursive: true }));
  replaceFile(file, text);
  return statusOf(standing);
}

/** Verifies, makes the next file, and writes the transcript last: a step that is cut short has not happened. */
async function takeStep(
  options: CeremonyOptions,
  standing: Standing,
  seed: string | null,
  jobs: (from: string, to: string) => Job[],
  stepOf: (made: Pick<Step, 'file' | 'record'>) => Step,
): Promise<{ next: Standing; bytes: Buffer }> {
  const { folder } = options;
  const phase = standing.open!;
  const { circuit, bytes } = await verifyThen(options, standing, jobs);
  const record = recordsOf(bytes, phase, circuit, [
    ...standing.phases[phase].map((placed) => placed.seed),
    seed,
  ])?.at(-1);
  if (record === undefined)
    zkError({ code: 'ZK_TOOL_FAILED', reason: 'malformed file' }, 'snarkjs made a malformed file');
  const step = stepOf({ file: digestOf(bytes), record });
  const next = standingOf({ ...standing.transcript, steps: [...standing.transcript.steps, step] });
  replaceFile(join(folder, fileName(phase, next.phases[phase].at(-1)!)), bytes);
  if (!equalBytes(readStanding(folder).head, standing.head))
    refused('somebody else took a step meanwhile; run this again');
  replaceFile(transcriptIn(folder), jsonOf(next.transcript));
  return { next, bytes };
}

/**
 * Verifies the ceremony, and adds a signed contribution to the open phase, unless this bank has one there. The secret is drawn
 * from the system's generator in a process that ends with the step; that it stays out of swap and core dumps is not guaranteed.
 * @throws {@link CeremonyError}, {@link ZkError}
 */
export async function contribute(
  options: CeremonyOptions,
  contributor: Contributor,
): Promise<CeremonyStatus> {
  const standing = readStanding(options.folder);
  const phase = standing.open ?? refused('the ceremony is finished');
  const bank =
    standing.transcript.banks.find((each) => each.identity === toHex(contributor.identity))?.id ??
    refused('this key is of none of the ceremony’s banks');
  if (contributorsOf(standing.phases[phase]).includes(bank)) return verifyCeremony(options);
  const { next } = await takeStep(
    options,
    standing,
    null,
    (from, to) => [{ kind: 'contribute', phase, from, to }],
    (made) => {
      const unsigned = { bank, ...made, signature: '' };
      return { ...unsigned, signature: toHex(contributor.sign(headAfter(standing.head, unsigned))) };
    },
  );
  return statusOf(next);
}

/**
 * Verifies the ceremony, and closes the open phase with a public random value; after the second it writes `proving.zkey` and
 * `verification-key.json`. Anybody may. With the beacon of the last step it closes nothing more, and writes what is missing.
 * @param beacon 16 to 128 bytes in lower-case hex
 * @throws {@link CeremonyError}, {@link ZkError}
 */
export async function finishPhase(options: CeremonyOptions, beacon: string): Promise<CeremonyStatus> {
  if (!BEACON.test(beacon)) refused('a beacon is 16 to 128 bytes in hex');
  const standing = readStanding(options.folder);
  const last = standing.transcript.steps.at(-1);
  const isRepeated = last !== undefined && 'beacon' in last && last.beacon === beacon;
  const { next, bytes } = isRepeated
    ? { next: standing, ...(await verifyThen(options, standing)) }
    : await close(options, standing, beacon);
  if (next.open !== null) return statusOf(next);
  const { key, files } = resultOf(next, bytes);
  for (const [name, content] of files) replaceFile(join(options.folder, name), content);
  return statusOf(next, key);
}

function close(options: CeremonyOptions, standing: Standing, beacon: string) {
  const phase = standing.open ?? refused('the ceremony is finished');
  const { length } = standing.phases[phase];
  if (length < standing.needed)
    refused(`phase ${phase} needs contributions of ${standing.needed} banks, and has ${length}`);
  if (statusOf(standing).phases[0]!.beacon === beacon)
    refused('this beacon closed phase 1; phase 2 needs a later one');
  const seed = beaconSeed(standing.head, phase, beacon);
  const job = { kind: 'beacon', phase, beacon: seed, delay: BEACON_DELAY } as const;
  const jobs = (from: string, to: string): Job[] =>
    phase === 2
      ? [{ ...job, from, to }]
      : [
          { ...job, from, to: `${to}.raw` },
          { kind: 'prepare', from: `${to}.raw`, to },
        ];
  return takeStep(options, standing, seed, jobs, (made) => ({ beacon, ...made }));
}

/**
 * Verifies a ceremony, finished or not: signatures, numbers of contributors, that the last file of each phase holds exactly the
 * signed contributions and follows from them, that the keys are for this version's circuit, and the files they are handed out in.
 * @param banks those that the terms must name. Without them this shows nothing about who contributed: anybody can make up banks
 * @throws {@link CeremonyError}, {@link ZkError}
 */
export async function verifyCeremony(
  options: CeremonyOptions,
  banks?: readonly CeremonyBank[],
): Promise<CeremonyStatus> {
  const standing = readStanding(options.folder);
  const { transcript, open } = standing;
  if (banks && jsonOf(rosterOf(banks)) !== jsonOf(transcript.banks))
    invalid(0, 'they name other banks or keys than were given');
  const { bytes } = await verifyThen(options, standing);
  if (open !== null) return statusOf(standing);
  const { key, files } = resultOf(standing, bytes);
  for (const [name, content] of files)
    if (!readBounded(join(options.folder, name)).equals(content))
      invalid(transcript.steps.length, `${name} is not its result`);
  return statusOf(standing, key);
}
