// Shared by the programs in this folder: four members with real keys, and the payments that they submit.
import { createTestConsortium } from 'concordat/sim';

export const names = ['east', 'north', 'south', 'west'];
// This is a dry run. In production every member generates its own keys: see docs/guides/first-consortium.md.
export const { manifest, secrets } = await createTestConsortium({ banks: names, parameters: { delta: 300 } });

export const pay = (from, to, amount) => ({
  kind: 'payment',
  classification: 'confidential',
  payload: new TextEncoder().encode(JSON.stringify({ from, to, amount })),
});

/** Polls until the condition holds. */
export async function until(condition) {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 10));
}
