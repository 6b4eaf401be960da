/** Each fault costs one run of the tests that reach it, so a subject lists only its nearest fast tests. */
export const SUBJECTS = {
  consensus: {
    sources: ['src/consortium/consensus/*.ts'],
    tests: ['test/consortium/consensus/{certificate,consensus,safety,timeouts,voting}.test.ts'],
  },
  barrier: {
    sources: ['src/protocol/bank/barrier/*.ts'],
    tests: ['test/protocol/bank/barrier/*.test.ts'],
  },
  'log-file': {
    sources: ['src/host/storage/{log-file,frames}.ts'],
    tests: ['test/host/storage/log-file.test.ts'],
  },
};
