// Switches the fault off after each test file, because the next run collects its tests in the same thread.
import { afterAll } from 'vitest';

const { __stryker__: stryker } = globalThis as unknown as { __stryker__: { activeMutant?: string } };

afterAll(() => {
  delete stryker.activeMutant;
});
