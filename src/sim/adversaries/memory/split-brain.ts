import { Dataset } from '../../../data/records/dataset.js';
import type { Effects, Input } from '../../../protocol/wire/effects.js';
import { type ByzantineCore, type CoreContext, defineAdversary } from '../strategy/adversary.js';

const TWIN_TIMER_PREFIX = 'twin/';
/**
 * The probability that the twin has different records from the first instance, so that their commitments
 * differ.
 */
const OTHER_RECORDS_CHANCE = 0.5;

/** The instance or instances with which a bank exchanges messages. */
type Side = 'first' | 'twin' | 'both';

function createTwins({ bank, create, index, manifest, random }: CoreContext): ByzantineCore {
  const twin = create();
  const sides = manifest.banks.map((): Side => random.pick(['first', 'twin', 'first', 'twin', 'both']));
  // Give each instance at least one peer.
  const [one, other] = random.shuffle([...sides.keys()].filter((each) => each !== index));
  if (one !== undefined) sides[one] = 'first';
  if (other !== undefined) sides[other] = 'twin';
  const differs = random.chance(OTHER_RECORDS_CHANCE);
  const steps = {
    first: (input: Input): Effects => {
      const effects = bank.step(input);
      return { ...effects, send: effects.send.filter(({ to }) => sides[to] !== 'twin') };
    },
    twin: (input: Input): Effects => {
      const effects = twin.step(input.type === 'start' && differs ? withoutFirstRecord(input) : input);
      return {
        ...effects,
        send: effects.send.filter(({ to }) => sides[to] !== 'first'),
        timers: effects.timers.map(({ id, after }) => ({ id: TWIN_TIMER_PREFIX + id, after })),
      };
    },
  };
  const sideOf = (input: Input): Side => {
    if (input.type === 'message') return sides[input.from]!;
    if (input.type === 'timer') return input.id.startsWith(TWIN_TIMER_PREFIX) ? 'twin' : 'first';
    return 'both';
  };
  return {
    step: (input) => {
      const side = sideOf(input);
      const own =
        input.type === 'timer' && side === 'twin'
          ? { ...input, id: input.id.slice(TWIN_TIMER_PREFIX.length) }
          : input;
      const first = side === 'twin' ? NO_CORE_EFFECTS : steps.first(own);
      const second = side === 'first' ? NO_CORE_EFFECTS : steps.twin(own);
      return { ...concatEffects(first, second), persist: [] };
    },
  };
}

const withoutFirstRecord = ({ dataset, ...input }: Extract<Input, { type: 'start' }>): Input => ({
  ...input,
  dataset: dataset.oprf
    ? Dataset.withOprfOutputs(dataset.store, dataset.rows.slice(1), dataset.oprf)
    : Dataset.fromRecords(
        dataset.schema,
        dataset.entries.slice(1).map(({ values }) => values),
      ),
});

/**
 * Runs two honest instances with the same keys, which together act as a Byzantine bank. See Bano et al.,
 * "Twins: BFT Systems Made Robust" (OPODIS 2021).
 */
export const splitBrain = defineAdversary({
  name: 'split-brain',
  description:
    'runs two instances with the same keys, each of which follows the protocol with different banks',
  core: createTwins,
});
