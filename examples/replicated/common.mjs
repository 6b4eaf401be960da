// Shared by the programs in this folder: four members with real keys, and the payments that they submit.
import { createTestManifest } from 'concordat/sim';

export const names = ['east', 'north', 'south', 'west'];

/**
 * Returns a member's name, its keys and its own copy of the manifest. This is a dry run. In production every member
 * generates its own keys: see docs/guides/run-a-node.md.
 */
export async function createMember(bank, banks = names) {
  const { manifest, secrets } = await createTestManifest({ banks, parameters: { delta: 1000 }, seed: 1 });
  return { manifest, bank, secrets: secrets[banks.indexOf(bank)] };
}

export const pay = (from, to, amount) => ({
  kind: 'payment',
  classification: 'confidential',
  payload: new TextEncoder().encode(JSON.stringify({ from, to, amount })),
});

/** Polls until the condition holds. */
export async function until(condition) {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 10));
}
