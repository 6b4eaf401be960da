// Scripted attacks on the operations log and on the allowances of its engines. Each asserts the rule in its title.
import { AssertionError } from 'node:assert';
import type { Attacks } from '../attack.js';
import { ADMISSION_RULES } from './admission.js';
import { ALLOWANCE_RULES } from './allowances.js';
import { DURABILITY_RULES } from './durability.js';
import { MONITORING_RULES } from './monitoring.js';
import { RECONFIGURATION_RULES } from './reconfiguration.js';
import { SUBMISSION_RULES } from './submissions.js';
import { TRANSFER_RULES } from './transfer.js';

/** The rules by subject and title. Each throws if it is broken. */
export const LOG_RULES = {
  admission: ADMISSION_RULES,
  'state transfer': TRANSFER_RULES,
  submissions: SUBMISSION_RULES,
  reconfiguration: RECONFIGURATION_RULES,
  durability: DURABILITY_RULES,
  monitoring: MONITORING_RULES,
  'the allowances of the engines': ALLOWANCE_RULES,
};

/** Returns the rules as attacks, which report a failed assertion as `broken` and any other exception as `error`. */
export function logAttacks(): Attacks {
  const attackOn = (rule: () => void) => (): string[] => {
    try {
      rule();
      return [];
    } catch (error) {
      return [
        `${error instanceof AssertionError ? 'broken' : 'error'}: ${String(error).replace(/\s+/g, ' ').slice(0, 120)}`,
      ];
    }
  };
  const rules = Object.values(LOG_RULES).flatMap((each) => Object.entries(each));
  return Object.fromEntries(rules.map(([title, rule]) => [title, attackOn(rule)]));
}
