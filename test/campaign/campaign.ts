/**
 * A campaign runs many simulated scenarios, each drawn from a seed, and checks every guarantee in each. This file has the
 * runner that all campaigns share; `campaigns.ts` lists them.
 */
import { shrink } from './shrink.js';

/** The result of one scenario, in the form that the runner needs. */
export interface Verdict {
  /** One message for each violated guarantee, starting with the guarantee's name and a colon. */
  readonly violations: readonly string[];
  /** For each situation that could occur in this run, such as a view change, whether it did. */
  readonly coverage: Readonly<Record<string, boolean>>;
  /** The Byzantine strategies in the scenario. */
  readonly strategies?: Iterable<string>;
  /** The strategies that departed from honest behaviour at least once. */
  readonly acted?: ReadonlySet<string>;
}

/** A family of scenarios. A scenario is plain data, so that a failing one can be printed and run again. */
export interface Campaign<Scenario> {
  draw(seed: number): Scenario;
  run(scenario: Scenario): Verdict | Promise<Verdict>;
  /** Yields slightly simpler scenarios, the largest simplification first. */
  smaller(scenario: Scenario): Iterable<Scenario>;
  /** The number of runs that shrinking one failure may take. */
  readonly maxShrinkRuns: number;
  /** The share of runs in which each situation must occur. Below it the campaign shows too little, and fails. */
  readonly minCoverage: Readonly<Record<string, number>>;
  /** Protocol variants, each of which must be drawn at least once in a long campaign. */
  readonly variants?: { readonly names: readonly string[]; of(scenario: Scenario): string };
}

/** The number of runs from which `minCoverage` is enforced. */
const MIN_RUNS_FOR_COVERAGE = 100;
/** The number of runs from which every variant must have been drawn. The rarest has a probability of 1 in 60. */
const MIN_RUNS_FOR_VARIANTS = 500;

/** Turns an exception in a run into a violation, with the top of its stack. */
export function violationOf(error: unknown): string {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return `error: ${text.split('\n').slice(0, 5).join(' | ')}`;
}

/** Counts, by name, how often something happened of the times that it could have. */
class Tally extends Map<string, { possible: number; occurred: number }> {
  count(name: string, occurred: boolean): void {
    const counts = this.get(name) ?? { possible: 0, occurred: 0 };
    counts.possible++;
    if (occurred) counts.occurred++;
    this.set(name, counts);
  }
}

/** Runs the scenarios of one campaign, shrinks those that fail, and measures what the runs covered. */
export class CampaignRunner<Scenario> {
  readonly #coverage = new Tally();
  readonly #strategies = new Tally();
  readonly #variants = new Tally();
  #runs = 0;
  #failures = 0;

  /** @param command the shell command that starts this campaign, for the lines that repeat a failure */
  constructor(
    private readonly campaign: Campaign<Scenario>,
    private readonly command: string,
    private readonly print: (line: string) => void,
  ) {}

  /**
   * Runs a range of seeds. A situation can be too rare in a range by chance. The next seeds then run, at most as many again,
   * until its share of all runs is large enough.
   */
  async runSeeds(first: number, last: number, hasTime = () => true): Promise<void> {
    let seed = first;
    const runWhile = async (isWanted: () => boolean): Promise<void> => {
      for (; isWanted() && hasTime(); seed++)
        await this.#run(this.campaign.draw(seed), `${this.command} --seeds ${seed}`);
    };
    await runWhile(() => seed <= last);
    if (seed <= last) this.print(`out of time at seed ${seed}`);
    const isAnyShort = () => [...this.#coverage.keys()].some((situation) => this.#isShort(situation));
    await runWhile(() => this.#failures === 0 && seed <= 2 * last - first + 1 && isAnyShort());
    if (seed > last + 1) this.print(`went on to seed ${seed - 1}, for situations that were too rare`);
  }

  #isShort(situation: string): boolean {
    const { possible, occurred } = this.#coverage.get(situation)!;
    return (
      possible >= MIN_RUNS_FOR_COVERAGE && occurred / possible < (this.campaign.minCoverage[situation] ?? 0)
    );
  }

  runScenario(scenario: Scenario): Promise<void> {
    return this.#run(scenario, this.#commandFor(scenario));
  }

  /** Prints the coverage and the totals. Returns true if no run failed and the coverage suffices. */
  finish(): boolean {
    const shortfalls: string[] = [];
    const report = (line: string, isShort: boolean): void => {
      this.print(isShort ? `${line}, which is too few` : line);
      if (isShort) shortfalls.push(line);
    };
    for (const [situation, { possible, occurred }] of this.#coverage) {
      const share = occurred / possible;
      report(
        `with ${situation}: ${(100 * share).toFixed(1)} % (${occurred} of ${possible})`,
        this.#isShort(situation),
      );
    }
    for (const name of this.campaign.variants?.names ?? []) {
      const count = this.#variants.get(name)?.occurred ?? 0;
      report(`variant ${name}: ${count}`, this.#runs >= MIN_RUNS_FOR_VARIANTS && count === 0);
    }
    if (this.#strategies.size > 0) {
      const figures = [...this.#strategies].map(
        ([name, runs]) => `${name} ${runs.occurred}/${runs.possible}`,
      );
      this.print(`runs in which each strategy acted: ${figures.sort().join(', ')}`);
    }
    this.print(`${this.#runs - this.#failures} passed, ${this.#failures} failed`);
    return this.#failures === 0 && shortfalls.length === 0;
  }

  async #run(scenario: Scenario, command: string): Promise<void> {
    const { campaign } = this;
    const { violations, coverage, strategies = [], acted } = await campaign.run(scenario);
    this.#runs++;
    for (const [situation, occurred] of Object.entries(coverage)) this.#coverage.count(situation, occurred);
    for (const name of strategies) this.#strategies.count(name, acted?.has(name) ?? false);
    if (campaign.variants) this.#variants.count(campaign.variants.of(scenario), true);
    if (violations.length === 0) return;

    this.#failures++;
    this.print(`\n${command}`);
    for (const violation of violations.slice(0, 10)) this.print(`  # ${violation}`);
    const violationsOf = async (each: Scenario) => (await campaign.run(each)).violations;
    const smallest = await shrink(scenario, violationsOf, campaign.smaller, campaign.maxShrinkRuns);
    this.print(`  # the smallest similar scenario fails with ${(await violationsOf(smallest))[0]}`);
    this.print(this.#commandFor(smallest));
  }

  #commandFor(scenario: Scenario): string {
    return `${this.command} --scenario '${JSON.stringify(scenario)}'`;
  }
}
