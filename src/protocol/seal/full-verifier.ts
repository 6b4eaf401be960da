// The checks that verifier.ts imports on demand. They are gathered in one module so that a bundler makes one chunk of them.
export { manifestInForce } from '../reconfiguration/document.js';
export { defaultSuite } from '../signing/suite.js';
export { checkSeal } from './check-seal.js';
export { checkPartitionSeals, checkPartitions, partitionsSummary } from './partitions.js';
export { checkReceipt } from './receipts/check-receipt.js';
