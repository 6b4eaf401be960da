/** The scenarios that the rule on older protocols must withstand. The mutation tests use them too. */

import { attackTitled } from '../../attacks/attack.js';
import { type MigrationScenario, runMigration } from './run.js';

const CALM: MigrationScenario = {
  protocol: 14,
  profile: 'shared',
  sealed: 1,
  rotates: false,
  early: '',
  cutMs: null,
  trouble: null,
  hurries: false,
  hesitates: false,
  consents: 'abcd',
};

/** Returns a run that rejects with its first violation, or if it lacks a situation. */
const expecting = (situation: string, changes: Partial<MigrationScenario>) => async (): Promise<void> => {
  const { violations, coverage } = await runMigration({ ...CALM, ...changes });
  if (violations.length > 0 || !coverage[situation]) throw new Error(violations[0] ?? `no ${situation}`);
};

export const ATTACKS = {
  'all banks have this release': expecting('a refused epoch', {}),
  'two banks have each release': expecting('a refused epoch', { early: 'bc', cutMs: 0 }),
  'a Byzantine bank says that it has begun': expecting('a refused epoch', { trouble: 'false-go' }),
  'a restored bank abstains': expecting('a refused epoch', { protocol: 12, trouble: 'restored' }),
  'a bank returns to a backup from before the change': expecting('a refused epoch', {
    trouble: 'old-backup',
  }),
  'a quorum consents to a change that keeps the protocol': expecting('a first epoch after the consents', {
    sealed: 0,
    hesitates: true,
  }),
  'a begun epoch needs a bank that has missed it': expecting('a finished epoch that one bank had not begun', {
    protocol: 13,
    cutMs: 60,
    trouble: 'needed',
  }),
};

export const attack = (title: string): Promise<unknown> => attackTitled(ATTACKS, title)();
