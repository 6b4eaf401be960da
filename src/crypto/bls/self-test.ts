import { equalBytes, fromHex } from '../encoding/bytes.js';
import type { BlstModule } from './blst.js';
import { unlessThrown } from './blst.js';

/** A signing case from Ethereum's consensus specification, which uses the same ciphersuite. */
export const KNOWN_ANSWER = {
  secret: fromHex('328388aff0d4a5b7dc9205abd374e7e98f3cd9f3418edb4eafda5fb16473d216'),
  message: new Uint8Array(32).fill(0xab),
  key: fromHex(
    'b53d21a4cfd562c469cc81514d4ce5a6b577d8403d32a394dc265dd190b47fa9f829fdd7963afdf972e5e77854051f6f',
  ),
  signature: fromHex(
    'ae82747ddeefe4fd64cf9cedb9b04ae3e8a43420cd255e3c7cd06a8d88b7c7f8638543719981c5d16fa3527c468c25f0' +
      '026704a6951bde891360c7e8d12ddee0559004ccdbe6046b55bae1b257ee97f7cdb955773d7cf29adf3ccbb9975e4eb9',
  ),
} as const;
const { secret: SECRET, message: MESSAGE, key: KEY, signature: SIGNATURE } = KNOWN_ANSWER;
const OTHER_MESSAGE = new Uint8Array(32).fill(0x56);

const INFINITE_KEY = new Uint8Array(48).with(0, 0xc0);
const INFINITE_SIGNATURE = new Uint8Array(96).with(0, 0xc0);
/** The point with x = 0 on the curve of G1, which has order 3. */
const KEY_OUTSIDE_SUBGROUP = new Uint8Array(48).with(0, 0x80);
/** A point with x = 2 on the curve of G2, which is outside the subgroup. */
const SIGNATURE_OUTSIDE_SUBGROUP = new Uint8Array(96).with(0, 0xa0).with(95, 2);

const throws = (decode: () => object): boolean => unlessThrown(decode) === null;

/**
 * Returns the checks by name. Each verifier also gets a negative case, so one that accepts everything fails.
 */
function selfTestChecks(blst: BlstModule): Record<string, () => boolean> {
  const key = () => blst.PublicKey.fromBytes(KEY, true);
  const signature = () => blst.Signature.fromBytes(SIGNATURE, true, true);
  const twice = () => blst.aggregateSignatures([signature(), signature()]);
  const keys = () => [key(), key()];
  const only = (check: (message: Uint8Array) => boolean) => check(MESSAGE) && !check(OTHER_MESSAGE);
  return {
    'public keys': () => equalBytes(blst.SecretKey.fromBytes(SECRET).toPublicKey().toBytes(true), KEY),
    signing: () => equalBytes(blst.SecretKey.fromBytes(SECRET).sign(MESSAGE).toBytes(true), SIGNATURE),
    'decoding keys': () =>
      equalBytes(key().toBytes(true), KEY) &&
      [INFINITE_KEY, KEY_OUTSIDE_SUBGROUP].every((bytes) =>
        throws(() => blst.PublicKey.fromBytes(bytes, true)),
      ),
    'decoding signatures': () =>
      equalBytes(signature().toBytes(true), SIGNATURE) &&
      [INFINITE_SIGNATURE, SIGNATURE_OUTSIDE_SUBGROUP].every((bytes) =>
        throws(() => blst.Signature.fromBytes(bytes, true, true)),
      ),
    verify: () => only((message) => blst.verify(message, key(), signature())),
    fastAggregateVerify: () =>
      only((message) => blst.fastAggregateVerify(message, keys(), twice())) &&
      !blst.fastAggregateVerify(MESSAGE, keys(), signature()),
    aggregateVerify: () =>
      only((message) => blst.aggregateVerify([MESSAGE, message], keys(), twice())) &&
      !blst.aggregateVerify([MESSAGE, MESSAGE], keys(), signature()),
  };
}

/** The modules that have passed the self-test, which runs once per process. */
const passed = new WeakSet<BlstModule>();

/**
 * Runs a known-answer test on the native library: an official vector, signatures that must fail and points
 * that must be rejected. It detects a binary that was built wrongly for this processor, but not a malicious
 * one.
 * @returns the name of the first failed check, or null
 */
export function failedSelfTest(blst: BlstModule): string | null {
  if (passed.has(blst)) return null;
  // A check throws if the module refuses valid input, or lacks a function.
  for (const [name, passes] of Object.entries(selfTestChecks(blst))) if (!unlessThrown(passes)) return name;
  passed.add(blst);
  return null;
}
