import { acknowledging } from './strategies/acknowledging.mjs';
import { committing } from './strategies/committing.mjs';
import { dealing } from './strategies/dealing.mjs';
import { forging } from './strategies/forging.mjs';
import { leading } from './strategies/leading.mjs';
import { serving } from './strategies/serving.mjs';
import { slandering } from './strategies/slandering.mjs';
import { timingOut } from './strategies/timing-out.mjs';
import { voting } from './strategies/voting.mjs';

/** Byzantine strategies that only a mistake makes worth while, by name. */
export const strategies = () => ({
  ...forging(),
  ...committing(),
  ...leading(),
  ...dealing(),
  ...serving(),
  ...slandering(),
  ...acknowledging(),
  ...timingOut(),
  ...voting(),
});
