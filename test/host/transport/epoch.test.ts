import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { tlsTransport } from '../../../src/host/transport/tls.js';
import { CalledNode } from '../../node/called-node.js';
import { consortium } from '../../protocol/fixtures/network.js';

it('four banks seal the same over TLS', async () => {
  const { manifest, secrets, suite, datasets } = await consortium(4, 1);
  const folder = mkdtempSync(join(tmpdir(), 'concordat-links-'));
  const nodes: CalledNode[] = [];
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.close()));
    rmSync(folder, { recursive: true });
  });
  const peers: Record<string, string> = {};
  for (const [i, { id: bank }] of manifest.banks.entries()) {
    const own = { manifest, bank, suite, secrets: secrets[i]!, directory: join(folder, bank) };
    const transport = tlsTransport({ listen: '127.0.0.1:0', peers, limits: { lingerMs: 1 } }).links({
      manifest,
      bank,
      identity: own.secrets,
    });
    nodes.push(await CalledNode.open({ ...own, transport, log: 'new' }));
    peers[bank] = transport.status().listening!;
  }
  const sealed = await Promise.all(nodes.map((node, i) => node.reconcile(datasets[i]!)));
  for (const { seal } of sealed) expect(seal.root).toEqual(sealed[0]!.seal.root);
});
