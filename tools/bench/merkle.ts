import { fork } from 'node:child_process';
import { median, quantile } from './measure.js';
import type { COMMITMENTS } from './merkle-commitments.js';
import { duration, type Row, type Table, times } from './table.js';

type Method = keyof typeof COMMITMENTS;

interface Run {
  readonly ms: number;
  readonly bytes: number;
  /** The peak resident memory, including the table and the runtime. */
  readonly resident: number;
  readonly root: string;
}

function runInProcess(method: Method, records: number): Promise<Run> {
  return new Promise((resolve, reject) => {
    const child = fork(new URL('./run-merkle.js', import.meta.url), [method, String(records)], {
      execArgv: ['--expose-gc'],
    });
    let run: Run | undefined;
    child.on('message', (message) => {
      run = message as Run;
    });
    child.on('error', reject);
    child.on('exit', (code) =>
      run ? resolve(run) : reject(new Error(`${method} of ${records} ended with ${code}`)),
    );
  });
}

/** Runs the methods in alternation, each time in a fresh process. */
async function inTurn(
  methods: readonly Method[],
  records: number,
  rounds: number,
): Promise<Map<Method, Run[]>> {
  const runs = new Map<Method, Run[]>(methods.map((method) => [method, []]));
  for (let round = 0; round < rounds; round++)
    for (const method of methods) runs.get(method)!.push(await runInProcess(method, records));
  if (new Set([...runs.values()].flat().map(({ root }) => root)).size !== 1)
    throw new Error('the roots differ');
  return runs;
}

const megabytes = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`;

function row(
  what: string,
  values: readonly number[],
  format: (value: number) => string,
  ratio?: number,
): Row {
  return {
    what,
    n: values.length,
    median: format(median(values)),
    middle: `${format(quantile(values, 0.25))} – ${format(quantile(values, 0.75))}`,
    ratio: ratio === undefined ? '1' : times(ratio),
  };
}

const ratios = (runs: readonly Run[], beside: readonly Run[], of: (run: Run) => number): number =>
  median(runs.map((run, i) => of(run) / of(beside[i]!)));

/** Compares our Merkle commitment with a plain loop over the same hashes, and with merkletreejs. */
export async function measureMerkle(): Promise<Table[]> {
  const ms = (run: Run) => run.ms;
  const bytes = (run: Run) => run.bytes;
  const million = await inTurn(['plainLoop', 'ours'], 1_000_000, 5);
  const plain = million.get('plainLoop')!;
  const ours = million.get('ours')!;
  const overhead = ratios(ours, plain, ms);
  const smaller = await inTurn(['ours', 'peerInOnePiece'], 100_000, 5);
  const oursOf100k = smaller.get('ours')!;
  const peer = smaller.get('peerInOnePiece')!;
  return [
    {
      title: 'Merkle commitment',
      about:
        'Records of 100 bytes in the tree of RFC 6962, with every run in a fresh process. Memory is the peak resident size ' +
        'minus the size before the first hash, so it excludes the table. All methods give the same root.',
      rows: [
        row(
          'time of 1,000,000 records: each leaf and node hashed once in a plain loop',
          plain.map(ms),
          duration,
        ),
        row(
          'time of 1,000,000 records: the commitment, which keeps what proofs need',
          ours.map(ms),
          duration,
          overhead,
        ),
        row('memory of 1,000,000 records: the commitment', ours.map(bytes), megabytes),
        row(
          'the same with the 100 MB of records and the runtime',
          ours.map(({ resident }) => resident),
          megabytes,
        ),
        row('time of 100,000 records: the commitment', oursOf100k.map(ms), duration),
        row(
          'time of 100,000 records: merkletreejs in one piece',
          peer.map(ms),
          duration,
          ratios(peer, oursOf100k, ms),
        ),
        row('memory of 100,000 records: the commitment', oursOf100k.map(bytes), megabytes),
        row(
          'memory of 100,000 records: merkletreejs in one piece',
          peer.map(bytes),
          megabytes,
          ratios(peer, oursOf100k, bytes),
        ),
      ],
    },
  ];
}
