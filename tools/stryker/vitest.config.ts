// Stryker runs tests in a thread, which cannot take the V8 settings of the project's own configuration.
import { defineConfig } from 'vitest/config';
import { cachedCrypto } from '../../vitest.config.js';
import { reusedThread } from './reused-thread.js';

export default defineConfig({
  plugins: [
    cachedCrypto,
    {
      name: 'reused-thread',
      // Stryker overrides the option `pool`, so the pool is set after the options are resolved.
      configureVitest({ project }) {
        Object.assign(project.config, { pool: reusedThread.name, poolRunner: reusedThread });
      },
    },
  ],
  test: {
    include: JSON.parse(process.env.CONCORDAT_STRYKER_TESTS ?? '[]') as string[],
    globalSetup: ['test/runner/global-setup.ts'],
    setupFiles: ['test/runner/setup.ts', 'test/seeded.ts', 'tools/stryker/setup.ts'],
    isolate: false,
    // Stryker limits the time itself, and reports that apart from a failed test.
    testTimeout: 0,
    hookTimeout: 0,
  },
});
