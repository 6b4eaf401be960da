import { Safety } from '../../../src/protocol/consensus/safety.js';
import type { LinearContext } from '../../../src/replication/linear/context.js';
import { HeightLog } from '../../../src/replication/linear/height-log.js';

type Written = HeightLog['records'];
type Question = (safety: Safety) => unknown;

/**
 * The model of agreement restores `Safety` from all that a bank ever wrote; the linear engine from what `HeightLog` has kept of it. Goes
 * through every log that a replica can write in so many rounds with two values, and asks both every question there is.
 * @param spoil what else is forgotten
 * @returns the logs seen, and whether all answers were the same
 */
export function exploreForgetting(
  rounds: number,
  spoil = (kept: Written): Written => kept,
): { logs: number; same: boolean } {
  const asked = Array.from({ length: rounds }, (_, round) => questionsOf(round));
  const logs = new Map<string, Written>([['[]', []]]);
  for (const whole of logs.values()) {
    const { heightLog, safety } = restored(whole);
    for (const [round, questions] of asked.entries())
      for (const question of questions) {
        const [all, few] = [restored(whole), restored(spoil(heightLog.records))];
        const [one, other] = [all, few].map(({ safety }) =>
          JSON.stringify([question(safety), safety.lock?.slot, safety.reported?.slot]),
        );
        if (one !== other) return { logs: logs.size, same: false };
        // It may give up any round, and votes only in the one after. A crash may tear off what was written last.
        if (question !== questions[0] && round !== safety.abandoned + 1) continue;
        for (const end of all.written.keys()) {
          const next = [...whole, ...all.written.slice(0, end + 1)];
          logs.set(JSON.stringify(next), next);
        }
      }
  }
  return { logs: logs.size, same: true };
}

function restored(log: Written): { heightLog: HeightLog; safety: Safety; written: Written } {
  const written: Written[number][] = [];
  const context = {
    voters: { consortiumId: new Uint8Array(32) },
    sign: (digest: Uint8Array) => digest,
    write: (record: Written[number]) => written.push(record),
  };
  const heightLog = new HeightLog(context as unknown as LinearContext);
  const safety = new Safety(1, 4, heightLog);
  for (const record of log) for (const each of [heightLog, safety]) each.restore(record);
  return { heightLog, safety, written };
}

/** Giving the round up, then both votes for both values. */
function questionsOf(round: number): Question[] {
  const signed = { epoch: 1, signers: [], signature: new Uint8Array() };
  const justification = round === 0 ? null : { ...signed, view: round - 1, highSlots: [], certificate: null };
  const votes = [0, 1].flatMap((byte): Question[] => {
    const ballot = {
      phase: 'prepare',
      epoch: 1,
      slot: { view: round, index: 0 },
      value: new Uint8Array(32).fill(byte),
      electorate: null,
    } as const;
    return [
      (safety) => safety.prepare(ballot, justification, true),
      (safety) => safety.commit({ ...ballot, ...signed, attested: false }),
    ];
  });
  return [(safety) => safety.abandon(round), ...votes];
}
