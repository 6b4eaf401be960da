import * as v from 'valibot';
import { hexOf } from '../../../consortium/manifest/document-shapes.js';
import { MAX_BANKS } from '../../../consortium/manifest/manifest.js';
import { fromHex, toHex, utf8 } from '../../../crypto/encoding/bytes.js';
import { expectDocumentVersion } from '../../../crypto/encoding/versions.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { identity } from '../../../crypto/keys/identity.js';
import { ConcordatError } from '../../../errors/error.js';
import { asInput } from '../../../system/errors.js';
import { throwUnusable } from '../tools/zk-error.js';

/** The errors of a ceremony. */
export type CeremonyError =
  /**
   * The ceremony does not verify. `step` is the faulty step, counted from 1, or 0 if the terms are at fault.
   */
  | { readonly code: 'CEREMONY_INVALID'; readonly step: number; readonly reason: string }
  /** The requested operation is not possible in the ceremony's current state. */
  | { readonly code: 'CEREMONY_REFUSED'; readonly reason: string };

/** Throws `CEREMONY_INVALID`. */
export function throwInvalid(step: number, reason: string): never {
  throw new ConcordatError<CeremonyError>(
    { code: 'CEREMONY_INVALID', step, reason },
    `${step === 0 ? 'the terms' : `step ${step}`} of the ceremony: ${reason}`,
  );
}

/** Throws `CEREMONY_REFUSED`. */
export function throwRefused(reason: string): never {
  throw new ConcordatError<CeremonyError>({ code: 'CEREMONY_REFUSED', reason }, reason);
}

/** The value of a beacon: 16 to 128 bytes. */
export const BEACON = /^([0-9a-f]{2}){16,128}$/;

const text = v.pipe(v.string(), v.minLength(1), v.maxLength(500));
/**
 * The SHA-256 digests of a step's file and of the contribution record in it. All later files of the phase
 * contain the same record.
 */
const made = { file: hexOf(32), record: hexOf(32) };

const SHAPE = v.strictObject({
  format: v.literal('concordat-ceremony'),
  version: v.literal(1),
  practice: v.boolean(),
  circuit: hexOf(32),
  nonce: hexOf(32),
  beaconSource: text,
  banks: v.pipe(
    v.array(v.strictObject({ id: text, identity: hexOf(32) })),
    v.minLength(1),
    v.maxLength(MAX_BANKS),
  ),
  steps: v.pipe(
    v.array(
      v.union([
        v.strictObject({ bank: text, ...made, signature: hexOf(64) }),
        v.strictObject({ beacon: v.pipe(v.string(), v.regex(BEACON)), ...made }),
      ]),
    ),
    v.maxLength(2 * MAX_BANKS + 2),
  ),
});

/** `transcript.json`: the terms, and the steps so far. */
export type Transcript = v.InferOutput<typeof SHAPE>;
/** A bank's contribution, or the beacon that closes a phase. */
export type Step = Transcript['steps'][number];

/**
 * Parses `transcript.json` and checks its shape.
 * @throws `ZK_FILE_UNUSABLE`
 */
export function parseTranscript(json: string, file: string): Transcript {
  const result = v.safeParse(v.pipe(v.string(), v.parseJson(), SHAPE), json, { abortEarly: true });
  if (result.success) return result.output;
  const path = v.getDotPath(result.issues[0]);
  if (path) asInput(file, () => expectDocumentVersion(JSON.parse(json)));
  return throwUnusable(
    file,
    path ? `"${path.slice(0, 80)}" is not valid in a transcript` : 'it is not a transcript',
  );
}

/**
 * Returns the head of the transcript's hash chain after a step. The step's contributor signs this head, which
 * covers the terms and all steps so far.
 */
export function headAfter(head: Uint8Array, step: Step): Uint8Array {
  const origin = 'bank' in step ? ['bank', step.bank] : ['beacon', step.beacon];
  return hash('ceremony', head, utf8(JSON.stringify([...origin, step.file, step.record])));
}

/** Derives the seed, in hex, of the public contribution that closes a phase. */
export const beaconSeed = (head: Uint8Array, phase: 1 | 2, beacon: string): string =>
  toHex(hash('ceremony', head, Uint8Array.of(phase), fromHex(beacon)));

/** A step with its position in the transcript. */
export interface NumberedStep {
  readonly step: Step;
  /** The step's number, from 1. */
  readonly number: number;
  /** The {@link beaconSeed} of a beacon, or null for a bank's contribution. */
  readonly seed: string | null;
}

/** The state of a ceremony, as computed from a valid transcript. */
export interface CeremonyState {
  readonly transcript: Transcript;
  readonly id: Uint8Array;
  readonly head: Uint8Array;
  /**
   * The number of contributions that each phase needs: f + 1, for the largest f that these banks tolerate.
   */
  readonly needed: number;
  /** The phase that accepts contributions, or null if both are closed. */
  readonly open: 1 | 2 | null;
  readonly phases: Readonly<Record<1 | 2, readonly NumberedStep[]>>;
}

/** Returns the names of the banks that contributed these steps. */
export const contributorsOf = (steps: readonly NumberedStep[]): string[] =>
  steps.flatMap(({ step }) => ('bank' in step ? step.bank : []));

/**
 * Validates a transcript's signatures, order and numbers of contributors, and returns its state. It reads no
 * files.
 * @throws `CEREMONY_INVALID`
 */
export function validateTranscript(transcript: Transcript): CeremonyState {
  const { version, practice, circuit, nonce, beaconSource, banks, steps } = transcript;
  for (const what of ['id', 'identity'] as const) {
    if (new Set(banks.map((bank) => bank[what])).size < banks.length) {
      throwInvalid(0, `two banks have the same ${what}`);
    }
  }
  const roster = banks.map((bank) => [bank.id, bank.identity]);
  const terms = [version, practice, circuit, nonce, beaconSource, roster];
  const id = hash('ceremony', utf8(JSON.stringify(terms)));
  const needed = Math.floor((banks.length - 1) / 3) + 1;
  const phases: Record<1 | 2, NumberedStep[]> = { 1: [], 2: [] };
  let open: CeremonyState['open'] = 1;
  let head = id;
  for (const [i, step] of steps.entries()) {
    const number = i + 1;
    if (open === null) throwInvalid(number, 'it comes after the end');
    const contributors = contributorsOf(phases[open]);
    phases[open].push({ step, number, seed: 'beacon' in step ? beaconSeed(head, open, step.beacon) : null });
    head = headAfter(head, step);
    if ('bank' in step) {
      const bank =
        banks.find((each) => each.id === step.bank) ??
        throwInvalid(number, `${step.bank} is not one of its banks`);
      if (contributors.includes(bank.id)) throwInvalid(number, `${bank.id} contributes twice to a phase`);
      if (!identity.verify(fromHex(bank.identity), head, fromHex(step.signature))) {
        throwInvalid(number, `${bank.id} has not signed it`);
      }
    } else {
      if (contributors.length < needed) {
        throwInvalid(number, `it closes a phase with fewer than ${needed} contributions`);
      }
      if (steps.slice(0, i).some((earlier) => 'beacon' in earlier && earlier.beacon === step.beacon)) {
        throwInvalid(number, 'its beacon was known before');
      }
      open = open === 1 ? 2 : null;
    }
  }
  return { transcript, id, head, needed, open, phases };
}
