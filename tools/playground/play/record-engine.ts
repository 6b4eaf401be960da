import type { Suite } from '../../../src/consortium/signing/suite.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { decodePeerFrame } from '../../../src/extensions/replication/core/log/messages.js';
import { BATCH_SIZE } from '../../../src/extensions/replication/core/operations/operation.js';
import { messageCodec as pbft } from '../../../src/extensions/replication/core/pbft/messages.js';
import { messageCodec as raft } from '../../../src/extensions/replication/core/raft/messages.js';
import {
  BEGIN_MS,
  EngineTrials,
  LATENCY_MS,
} from '../../../src/extensions/replication/sim/comparison/engine-trials.js';
import { FAULTS } from '../../../src/extensions/replication/sim/comparison/faults.js';
import type { StepInfo } from '../../../src/report/html/phases.js';
import { counted, grouped } from '../../../src/report/text/numbers.js';
import type { Consortium } from '../../../src/virtual/consortium.js';
import { bankName, type RecordedTrace, TraceRecorder } from './recorded-trace.js';
import { SAMPLE_SIZE } from './sample.js';
import type { Scenario } from './scenario.js';

type Engine = 'pbft' | 'raft';

/** Returns the type of a message between replicas, or the phase if it is a PBFT vote. */
function labelOf(engine: Engine, bytes: Uint8Array): string {
  const read = decodePeerFrame(bytes);
  if (!(read instanceof Uint8Array)) return read.type;
  if (engine === 'raft') return decode(raft, read).type;
  const message = decode(pbft, read);
  return message.type === 'vote' ? message.vote.kind : message.type;
}

const STEPS: Readonly<Record<string, StepInfo>> = {
  'pre-prepare': { phase: 'draft', meaning: 'the leader proposes the next batch' },
  prepare: { phase: 'votes', meaning: 'a bank tells all others which batch it was shown' },
  commit: { phase: 'slices', meaning: 'a bank tells all others that enough were shown the same' },
  'view-change': { phase: 'view', meaning: 'a bank gives up on a leader' },
  'new-view': { phase: 'view', meaning: 'the next leader takes over' },
  append: { phase: 'draft', meaning: 'the leader dictates batches' },
  appended: { phase: 'votes', meaning: 'a bank answers the leader, whom it believes' },
  heartbeat: { phase: 'records', meaning: 'the leader shows that it is alive' },
  vote: { phase: 'view', meaning: 'a bank stands for election' },
  forward: { phase: 'records', meaning: 'a bank passes transfers on to the leader' },
  checkpoint: { phase: 'result', meaning: 'a bank signs the balances that it has reached' },
};
const OTHER: StepInfo = { phase: 'inputs', meaning: 'keeping in touch, catching up or finding a leader' };

/** The invariant checker's alarms in plain words. */
const ALARMS: Readonly<Record<string, string>> = {
  order: 'Honest banks took different batches as final in one place.',
  once: 'They differ on which batches were carried out.',
  checkpoint: 'Their balances differ.',
  state: 'Their balances differ.',
  acknowledged: 'A client was told something other than what was done.',
  validity: 'An honest bank took as final a batch that its supposed author never signed.',
  termination: 'The run was given up after a long wait.',
};

/**
 * Records PBFT or Raft as `concordat compare` runs them, on as many small transfers as a dataset has records.
 */
export function recordEngine(
  engine: Engine,
  { banks, records, fault }: Scenario,
  consortium: Consortium,
  suite: Suite,
  onDelivered: (count: number) => void,
): RecordedTrace {
  const runs = new EngineTrials(engine, consortium, suite, { operations: records, batch: BATCH_SIZE });
  const { leader } = runs;
  const { description, adversary, cutOffMs } = FAULTS[fault]!;
  const recorder = new TraceRecorder(LATENCY_MS, (label) => STEPS[label] ?? OTHER);
  const logs = Array.from({ length: banks }, (): string[] => []);
  let now = 0;
  let byzantineBytes = 0;
  recorder.narrate(
    0,
    `${bankName(leader)} leads, and is handed transfers to put in order. In this run ${description}.`,
    leader,
  );
  const row = runs.run(fault, {
    onTrace: (event) => {
      now = event.at - BEGIN_MS;
      if (event.kind === 'crash') {
        recorder.narrate(now, `${bankName(event.to)} crashes.`);
        recorder.change(now, event.to, { state: 'crashed' });
      }
      if (event.kind !== 'deliver' || event.sentAt < BEGIN_MS) return;
      const label = labelOf(engine, event.bytes);
      // The comparison counts submitted batches on their way to the leader apart from the engine's messages.
      if (label === 'forward' || label === 'relay') return;
      const sentAt = event.sentAt - BEGIN_MS;
      // No message is lost in a run with a Byzantine leader, so those that arrive are all that it sent.
      if (adversary && event.from === leader) byzantineBytes += event.bytes.length;
      recorder.deliver({ ...event, at: now, sentAt, label });
      if (STEPS[label]) recorder.narrate(sentAt, `“${label}”: ${STEPS[label].meaning}.`);
      if ((label === 'new-view' || label === 'append') && event.from !== leader)
        recorder.narrate(sentAt, `${bankName(event.from)} takes over as leader.`, event.from);
      onDelivered(recorder.delivered);
    },
    onCommit: (bank, _, payload) => {
      if (payload.length === 0) return;
      const log = logs[bank]!;
      log.push(toHex(hash('simulation', payload)).slice(0, 6));
      recorder.change(now, bank, {
        state: counted(log.length, 'batch', 'batches'),
        decided: log.slice(0, SAMPLE_SIZE),
      });
    },
  });
  const sound = row.agreement && row.violations.length === 0;
  const places = Math.min(SAMPLE_SIZE, Math.max(...logs.map(({ length }) => length)));
  return recorder.finish({
    protocol: engine,
    grade: sound ? 'sound' : 'failed',
    verdict: sound
      ? 'One order at all honest banks'
      : row.agreement
        ? row.promised
          ? 'A guarantee is broken'
          : 'Misled by the Byzantine bank'
        : 'Honest banks disagree',
    findings: [
      `${grouped(row.answered)} of ${counted(records, 'transfer')} were answered.`,
      ...new Set(
        row.violations.map(
          (violation) => ALARMS[violation.split(':')[0]!] ?? `The referee found: ${violation}.`,
        ),
      ),
      ...(row.promised ? [] : ['Raft is made for crashes, and promises nothing against a Byzantine bank.']),
    ],
    messages: row.messages,
    bytes: row.bytes,
    byzantineBytes,
    shown: 'every transfer',
    banks,
    byzantine: adversary ? [leader] : [],
    partitions: cutOffMs
      ? [
          {
            fromMs: 0,
            untilMs: cutOffMs,
            groups: [[leader], [...logs.keys()].filter((bank) => bank !== leader)],
          },
        ]
      : [],
    columns: Array.from({ length: places }, (_, place) => `Fingerprint of batch ${place + 1}`),
    own: logs.map(() => []),
  });
}
