// A public union of names is written out, so that editors and the reference show its members. The compiler checks that
// the list behind it has no other name, and these tests that it lacks none.
import { expectTypeOf, it } from 'vitest';
import type {
  PROFILES,
  Profile,
  STATISTICS_MODES,
  StatisticsMode,
} from '../../src/consortium/manifest/parameters.js';
import type { CLASSIFICATIONS, Classification } from '../../src/consortium/manifest/roles.js';
import type { NAMED_STEPS, NormaliseStep } from '../../src/data/schema/field.js';
import type {
  DECISION_ADVERSARIES,
  DecisionAdversary,
} from '../../src/extensions/replication/sim/decisions/adversaries.js';

it('every list of names has all members of its public union', () => {
  expectTypeOf<(typeof NAMED_STEPS)[number]>().toEqualTypeOf<Extract<NormaliseStep, string>>();
  expectTypeOf<(typeof PROFILES)[number]>().toEqualTypeOf<Profile>();
  expectTypeOf<(typeof STATISTICS_MODES)[number]>().toEqualTypeOf<StatisticsMode>();
  expectTypeOf<(typeof CLASSIFICATIONS)[number]>().toEqualTypeOf<Classification>();
  expectTypeOf<(typeof DECISION_ADVERSARIES)[number]>().toEqualTypeOf<DecisionAdversary>();
});
