// This folder has what all tests of one run share, so that expensive work is done once: a temporary folder, a cache of curve
// arithmetic, and a bundle of the command line. Nothing is kept from one run to the next.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { TestProject } from 'vitest/node';

/** The run's folder is under `node_modules`, where the bundle's imports of packages resolve. */
const PARENT = resolve(import.meta.dirname, '../../node_modules/.cache');

/** Creates the run's folder, and returns the function that removes it. */
export default function setup(project: TestProject): () => void {
  mkdirSync(PARENT, { recursive: true });
  const folder = mkdtempSync(join(PARENT, 'test-run-'));
  const remove = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  process.env.CONCORDAT_TEST_RUN = folder;
  process.env.CONCORDAT_TEST_MODE = project.vite.config.mode;
  // Every process that a test starts would parse these certificates, which only npm needs.
  const certificates = process.env.NODE_EXTRA_CA_CERTS;
  if (certificates) process.env.CONCORDAT_TEST_CA_CERTS = certificates;
  delete process.env.NODE_EXTRA_CA_CERTS;
  project.onTestsRerun(() => {
    remove();
    mkdirSync(folder);
  });
  return remove;
}
