// The checks of the second verifier without which it still passes every published vector. Each is named by its
// function and its text, and has the reason.

/** Checks whose work another check does too, mostly with a worse message. */
export const REDUNDANT_CHECKS = {
  "isHex: typeof value === 'string'":
    'No other JSON value has both the digits and the length that callers need.',
  'decode: hex.length % 2 === 0':
    'Types read whole bytes, so a surplus digit fails the check of trailing bytes.',
  'fixed: input.at <= input.hex.length':
    'Truncated input fails the check of trailing bytes, a count or a root.',
  'isObject: value !== null': 'Object.keys throws for null.',
  'hasOnly: isObject(value)':
    'Other values lack the required members, such as the key fields of a sealed row.',
  'hasOnly: !Array.isArray(value)': 'An array lacks those members too.',
  'checkFormat: Number.isInteger(version)': 'The next check refuses the version, but calls it unsupported.',
  'isSignedByAll: !key.is0()': 'noble refuses the point at infinity too.',
  'followLink: old.banks[bank]': 'Reading the key of an unknown bank throws.',
  'readConfigurations: configurations.length > 0': 'Reading a missing configuration throws.',
  'isSkipped: recovery': 'A change begins directly after its seal, so its range of skipped epochs is empty.',
  "encodeValue: typeof text === 'string'": 'Only a string has the method isWellFormed.',
  'encodeValue: values.includes(text)': 'The index -1 is not hexadecimal, so hashing it throws.',
  'readLeaf: Array.isArray(leaf.proof)':
    'Only an array has hashes as its items, and every claim needs a path.',
  'readReceipt: leaves.length >= 1': 'Every claim needs a leaf.',
  'readReceipt: leaves.length <= 6': 'No claim allows more leaves, so this only saves work.',
  'verifyHistory: seals.length > 0': 'Reading the epoch of a missing last seal throws.',
};

/** This check is not redundant, but its vector has 1,002 seals, so only skipped-seals.isolated.slow.test.ts builds it. */
export const SKIPPED_SEALS_CHECK = 'checkChain: documents.length - linked <= 1000';
