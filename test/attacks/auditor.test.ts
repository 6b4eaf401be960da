import { expect, it } from 'vitest';
import { AUDITOR_ATTACKS, isEvidenceConfirmed, successorOfFour } from './auditor.js';

it.each(Object.entries(AUDITOR_ATTACKS))('`verify` exits with 3 if %s', (_, attack) =>
  expect(attack()).resolves.toBeUndefined(),
);

it('`verify` confirms old evidence after a change that retires no key and keeps f', async () => {
  expect(await isEvidenceConfirmed(successorOfFour('abcde'))).toBe(true);
});
