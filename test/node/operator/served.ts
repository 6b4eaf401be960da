import { type IncomingHttpHeaders, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { Monitor, type NodeStatus } from '../../../src/node/operator/monitor.js';
import type { Panel } from '../../../src/node/operator/panel.js';
import { serveOperator } from '../../../src/node/operator/server.js';
import { epochsPanel } from '../../../src/node/reconciliation/reporting/epochs-panel.js';
import { bankError } from '../../../src/node/service/bank-error.js';
import type { SealedOutput } from '../../../src/protocol/effects/effects.js';
import type { Evidence } from '../../../src/protocol/model/evidence/format.js';
import { wholeTableFiles } from '../../../src/report/files/tree-file.js';
import { replaceDirectory } from '../../../src/system/output.js';
import { Folder } from '../../cli/folder.js';
import { consortium, Net, sampleDataset } from '../../protocol/fixtures/network.js';
import { bankFiles } from '../../report/files/bank-files.js';
import { correctionsOf, excerptOf } from './excerpt.js';

export const TOKEN = 'a1'.repeat(32);
export const HOSTILE = '"><img src=x onerror=alert(1)>';

/** The HTTP side of bank-3 after one real epoch, with a status and a clock that the test sets. */
export async function served(...others: Panel[]) {
  const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
  const { manifest } = fixture;
  const datasets = fixture.datasets.map((_, bank) =>
    sampleDataset({ 2: 500 + bank, ...(bank === 3 && { 4: 987_654 }) }),
  );
  const sealed = new Net(fixture, { datasets }).start().run().output(3, 'sealed')[0] as SealedOutput;
  const folder = new Folder();
  replaceDirectory(
    folder.at('000000'),
    new Map([...bankFiles({ manifest, bank: 'bank-3', sealed }), ...wholeTableFiles(sealed.outcome!)]),
  );
  const node = { now: 0, asked: 0, status: {} as Partial<NodeStatus> };
  /** Returns a proof that a bank has signed two votes in one slot. */
  const proofAgainst = (accused: number): Evidence => {
    const [first, second] = [1, 2].map((byte) => {
      const statement = {
        type: 'commit',
        epoch: 0,
        slot: { view: 0, index: 0 },
        body: Uint8Array.of(byte),
      } as const;
      return { statement, signature: fixture.sign(accused, statement) };
    });
    return { kind: 'equivocation', accused, first: first!, second: second! };
  };
  const monitor = new Monitor(
    'bank-3',
    () => ({ manifest, epoch: 1, linked: ['bank-0', 'bank-1'], ...node.status }),
    () => node.now,
  );
  const requestEpoch = () => {
    if (node.status.notReadyReason) return { refused: node.status.notReadyReason };
    node.asked++;
    return { epoch: 1 };
  };
  const panels = [
    epochsPanel(monitor, { details: { missedTimes: 3 }, transcript: async (digest) => digest }),
    ...others,
  ] as const;
  const options = {
    host: '127.0.0.1',
    port: 0,
    token: TOKEN,
    monitor,
    panels,
    results: folder.path,
    // Every epoch's folder is a copy of the first, and has the files that a store would render.
    store: {
      opener: { checkSeal() {}, openFirst: () => null },
      render(epoch: number): AsyncIterable<string> {
        throw bankError({ code: 'RESULT_UNAVAILABLE', epoch }, 'the epoch has no folder');
      },
      renderCorrections: (epoch: number) =>
        Promise.reject(bankError({ code: 'RESULT_UNAVAILABLE', epoch }, 'the epoch has no folder')),
      correctionsExcerpt: async (_: number, names: readonly string[]) =>
        correctionsOf(manifest, 'bank-3', sealed.outcome!, names),
      isLatest: () => true,
      breakExcerpt: () => excerptOf(manifest, 'bank-3', sealed.outcome!),
    },
    requestEpoch,
  };
  const server = await serveOperator(options);
  /** Not `fetch`, which tidies paths and sets `Host` itself. */
  const ask = (path: string, headers: Record<string, string> = {}, method = 'GET') =>
    new Promise<{ status: number | undefined; headers: IncomingHttpHeaders; body: string }>(
      (resolve, reject) => {
        request(server.url, { path, headers, method }, async (response) =>
          resolve({ status: response.statusCode, headers: response.headers, body: await text(response) }),
        )
          .on('error', reject)
          .end();
      },
    );
  const close = () => server.close().then(() => folder.remove());
  return { node, manifest, monitor, sealed, proofAgainst, folder, options, url: server.url, ask, close };
}
