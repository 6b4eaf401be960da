import { consortium, sampleDataset } from '../protocol/fixtures/network.js';
import { CalledNode } from './called-node.js';

/** What the process of a bank says to the one that started it. */
export type Said =
  | { readonly type: 'ready' }
  | { readonly type: 'letter'; readonly to: number; readonly bytes: Uint8Array }
  | { readonly type: 'sealed'; readonly epoch: number; readonly root: Uint8Array }
  /** What must not happen. */
  | { readonly type: 'failed'; readonly what: string };

/** What it is told. */
export type Told =
  /** With `diesInPause`, the process kills itself if the computation of the result pauses. */
  | { readonly type: 'start'; readonly records?: number | undefined; readonly diesInPause?: boolean }
  | { readonly type: 'letter'; readonly from: number; readonly bytes: Uint8Array };

/** The consortium of all processes. Keys are derived from names, and so the same everywhere. */
export const founded = () => consortium(4, 1, { parameters: { statistics: 'none', delta: 200 } });

/** A bank's datasets in an epoch. */
export const booksOf = (bank: number, epoch: number, records?: number) =>
  sampleDataset({ [bank]: 7 + epoch }, records);

/** Runs one bank, with files, until it is killed. */
export async function main(directory: string, bank: number, log: 'new' | 'existing'): Promise<void> {
  const say = (said: Said): void => {
    process.send?.(said);
  };
  const failed = (error: unknown): void => say({ type: 'failed', what: String(error) });
  const { manifest, secrets, suite } = await founded();
  let diesInPause = false;
  const dieUnlessStored = (): void => {
    if (node.node.bases.latest.summary.rows === 0) process.kill(process.pid, 'SIGKILL');
    else failed('the base was written in one step');
  };
  const node = await CalledNode.open({
    directory,
    manifest,
    bank: manifest.banks[bank]!.id,
    secrets: secrets[bank]!,
    suite,
    log,
    transport: {
      start: (receive) => {
        process.on('message', (told: Told) => {
          if (told.type === 'letter') receive(told.from, told.bytes);
        });
      },
      send: (to, bytes) => say({ type: 'letter', to, bytes }),
      stop: () => {},
    },
    onOutput: (output) => {
      // The first transaction follows this output at once, so a microtask runs after it.
      if (output.type === 'reconcile-by-rules' && diesInPause) queueMicrotask(dieUnlessStored);
      if (output.type === 'amnesia' || output.type === 'evidence') failed(output.type);
      if (output.type === 'refused' && output.code === 'WAL_CONFLICT') failed(output.code);
    },
    onFailure: failed,
  });
  process.on('message', (told: Told) => {
    if (told.type !== 'start') return;
    diesInPause = told.diesInPause ?? false;
    node
      .reconcile(booksOf(bank, node.next.epoch, told.records))
      .then(({ epoch, seal }) => say({ type: 'sealed', epoch, root: seal.root }), failed);
  });
  say({ type: 'ready' });
}
