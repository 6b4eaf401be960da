import { describe, it } from 'vitest';
import { LOG_RULES } from '../../../../attacks/log/attacks.js';

describe.each(Object.entries(LOG_RULES))('%s', (_, rules) => {
  for (const [title, rule] of Object.entries(rules)) it(title, rule);
});
