import { expect, it } from 'vitest';
import { AUDITOR_ATTACKS } from './auditor.js';

it.each(Object.entries(AUDITOR_ATTACKS))('`verify` exits with 3 if %s', (_, attack) =>
  expect(attack()).resolves.toBeUndefined(),
);
