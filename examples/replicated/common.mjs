// Shared by the programs in this folder: four members with real keys, and the payments that they submit.
import { loadSuite } from 'concordat/protocol';
import { createConsortium, Random } from 'concordat/sim';

export const suite = await loadSuite();
// This is a dry run. In production every member generates its own keys: see docs/guides/first-consortium.md.
export const { manifest, secrets } = createConsortium({
  name: 'Four',
  ids: ['east', 'north', 'south', 'west'],
  faults: 1,
  suite,
  random: new Random(1),
});

export const pay = (from, to, amount) => ({
  kind: 'payment',
  schema: 1,
  classification: 'confidential',
  compliance: [],
  access: null,
  payload: new TextEncoder().encode(JSON.stringify({ from, to, amount })),
});

/** Polls until the condition holds. */
export async function until(condition) {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 10));
}
