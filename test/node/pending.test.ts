import { expect, it } from 'vitest';
import { decodeFrame, encodeFrame } from '../../src/host/transport/channels.js';
import { encodeSealedEpoch } from '../../src/protocol/bank/sync/history-sync.js';
import type { Output } from '../../src/protocol/effects/effects.js';
import { Disk } from '../host/storage/disk.js';
import { consortium, Net, others, sampleDataset } from '../protocol/fixtures/network.js';
import { CalledNode } from './called-node.js';

it('a node begins no epoch that its host did not ask for', async () => {
  const fixture = await consortium(4, 1);
  const { manifest, secrets, suite } = fixture;
  // A draft has the banks' signatures only after view 0, so the first leader is absent.
  const absent = new Net(fixture).leader(0);
  const net = new Net(fixture, { absent: [absent] }).start().run();
  const leader = net.leader(1);
  const self = others(fixture, absent, leader)[0]!;
  const page = encodeSealedEpoch(manifest, net.output(leader, 'sealed')[0]!);
  // Its disk comes back from a copy made before epoch 0.
  let receive!: (from: number, bytes: Uint8Array) => void;
  const sent: { to: number; bytes: Uint8Array }[] = [];
  const outputs: Output[] = [];
  const node = await CalledNode.open({
    directory: '/bank',
    fileSystem: new Disk(),
    log: 'new',
    manifest,
    bank: manifest.banks[self]!.id,
    secrets: secrets[self]!,
    suite,
    transport: {
      start: (take) => {
        receive = (from, bytes) => take(from, encodeFrame('epochs', bytes));
      },
      send: (to, bytes) => sent.push({ to, bytes: decodeFrame(bytes).message }),
      stop: () => {},
    },
    clock: { after: () => () => {} },
    onOutput: (output) => outputs.push(output),
  });
  const calm = async () => {
    for (let i = 0; i < 5; i++) {
      await node.settled();
      await new Promise((r) => setImmediate(r));
    }
  };
  const done: number[] = [];
  node.reconcile(sampleDataset({ [self]: 99 })).then(
    ({ epoch }) => done.push(epoch),
    () => {},
  );
  await calm();
  for (const type of ['new-view', 'draft'] as const) {
    const letter = net.packets(type).find(({ to }) => to === self)!;
    receive(leader, fixture.encode(letter.message));
    await calm();
  }
  expect(outputs.map(({ type }) => type)).toContain('amnesia');
  for (let turn = 0; turn < 8 && !outputs.some(({ type }) => type === 'recovered'); turn++) {
    for (const { to, bytes } of sent.splice(0)) {
      const message = fixture.decode(bytes);
      if (message.type !== 'history-request') continue;
      receive(
        to,
        fixture.encode({ ...message, type: 'history-response', epochs: message.epoch === 0 ? [page] : [] }),
      );
    }
    await calm();
  }
  expect(done).toEqual([0]); // the host has its answer
  expect(outputs.filter((o) => o.type === 'view' && o.epoch === 1)).toEqual([]);
});
