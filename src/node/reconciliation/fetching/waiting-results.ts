import { counted } from '../../../report/text/numbers.js';
import type { ServiceCalls } from '../../service/job.js';

const TOPIC = 'results waiting';

/** The reasons why results cannot be fetched now. Peers refuse in silence, so the first is an inference. */
const CAUSES = {
  allowance: [
    'The linked banks have stopped answering, as they do once this bank has used up what they serve between two seals.',
    'Fetching goes on by itself after the next seal.',
  ].join(' '),
  disk: 'The disk has no room for their tables. Free disk space.',
} as const;

/** Tells the operator how many earlier results a node has asked for in vain, and why. */
export class WaitingResults {
  /** The reason for which the last round has failed, or null if it has not. */
  #cause: keyof typeof CAUSES | null = null;
  #isDiskFull = false;
  #description: string | null = null;

  constructor(private readonly service: Pick<ServiceCalls, 'log' | 'monitor'>) {}

  /** The number of waiting results and the reason, in whole sentences, or null if none waits. */
  get description(): string | null {
    return this.#description;
  }

  /** Notes that the disk has refused the table of the running round. */
  onDiskFull(): void {
    this.#isDiskFull = true;
  }

  /** Notes the end of a round, and whether it has failed. */
  onRoundEnded(hasFailed: boolean): void {
    const cause = this.#isDiskFull ? 'disk' : 'allowance';
    this.#cause = hasFailed ? cause : null;
    this.#isDiskFull = false;
  }

  /**
   * Updates the description, and logs it if it has changed.
   * @param count returns the number of results for which all peers that are left to ask have failed
   */
  update(count: () => number): void {
    const { log, monitor } = this.service;
    const results = this.#cause ? count() : 0;
    const reason =
      results > 0
        ? `This bank is waiting for ${counted(results, 'earlier result')}. ${CAUSES[this.#cause!]}`
        : null;
    if (reason === this.#description) return;

    this.#description = reason;
    monitor.end(TOPIC);
    if (!reason) return;
    log.write('warn', TOPIC, { results, reason });
    monitor.notice('warn', reason, TOPIC);
  }
}
