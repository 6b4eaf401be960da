import type {
  QuorumCertificate,
  TimeoutCertificate,
  VerifiedCertificate,
  VerifiedTimeouts,
} from '../../../src/consortium/consensus/certificate.js';
import { Safety } from '../../../src/consortium/consensus/safety.js';
import type { LinearContext } from '../../../src/extensions/replication/core/linear/context.js';
import { HeightLog } from '../../../src/extensions/replication/core/linear/height-log.js';

type Records = HeightLog['records'];
type Question = (safety: Safety) => unknown;

/**
 * Checks that pruning the log is safe. The model of consensus restores `Safety` from everything that a bank
 * ever wrote, but the linear engine restores it from the records that `HeightLog` keeps. This function
 * enumerates every log that a replica can write in `rounds` rounds with two values, and compares the answers
 * of both to every call.
 *
 * @param drop drops further records, to show that the check can fail
 * @returns the number of logs, and whether all answers were the same
 */
export function explorePruning(
  rounds: number,
  drop = (kept: Records): Records => kept,
): { logs: number; same: boolean } {
  const asked = Array.from({ length: rounds }, (_, round) => questionsOf(round));
  const logs = new Map<string, Records>([['[]', []]]);
  for (const whole of logs.values()) {
    const { heightLog, safety } = restored(whole);
    for (const [round, questions] of asked.entries())
      for (const question of questions) {
        const [all, few] = [restored(whole), restored(drop(heightLog.records))];
        const [one, other] = [all, few].map(({ safety }) =>
          JSON.stringify([question(safety), safety.lock?.slot, safety.reported?.slot]),
        );
        if (one !== other) return { logs: logs.size, same: false };
        // A replica may time out of any round, and votes only in the next. A crash may lose the last records
        // written.
        if (question !== questions[0] && round !== safety.abandoned + 1) continue;
        for (const end of all.written.keys()) {
          const next = [...whole, ...all.written.slice(0, end + 1)];
          logs.set(JSON.stringify(next), next);
        }
      }
  }
  return { logs: logs.size, same: true };
}

function restored(log: Records): { heightLog: HeightLog; safety: Safety; written: Records } {
  const written: Records[number][] = [];
  const context = {
    voters: { consortiumId: new Uint8Array(32) },
    sign: (digest: Uint8Array) => digest,
    write: (record: Records[number]) => written.push(record),
  };
  const heightLog = new HeightLog(context as unknown as LinearContext);
  const safety = new Safety(1, 4, heightLog);
  for (const record of log) for (const each of [heightLog, safety]) each.restore(record);
  return { heightLog, safety, written };
}

/** Returns the calls of one round: the timeout, then both votes for each of the two values. */
function questionsOf(round: number): Question[] {
  const signed = { epoch: 1, signers: [], signature: new Uint8Array() };
  const justification: TimeoutCertificate | null =
    round === 0 ? null : { ...signed, view: round - 1, highSlots: [], certificate: null };
  const votes = [0, 1].flatMap((byte): Question[] => {
    const ballot = {
      phase: 'prepare',
      epoch: 1,
      slot: { view: round, index: 0 },
      value: new Uint8Array(32).fill(byte),
      electorate: null,
    } as const;
    const prepared: QuorumCertificate = { ...ballot, ...signed, attested: false };
    return [
      (safety) => safety.prepare(ballot, justification as VerifiedTimeouts | null, true),
      (safety) => safety.commit(prepared as VerifiedCertificate),
    ];
  });
  return [(safety) => safety.abandon(round), ...votes];
}
