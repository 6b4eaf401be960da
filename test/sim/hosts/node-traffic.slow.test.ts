// Compares the messages of real nodes with the simulator's. The simulator still differs in these ways:
//
// - All banks share one invented wall clock, so the time in a dry run's seal is not a real one.
// - Banks wait for an honest bank that lacks OPRF outputs, whereas nodes would begin without it.
// - A network's partitions and an adversary's clock are counted from the first view.
// - Byzantine banks follow the start barrier's rules or stay away.
// - A bank that has missed an epoch fetches the latest table, but no earlier results or seals, and banks serve a sealed
//   epoch's records until the next seal. Only whole nodes cover that fetching.

import { expect, it, onTestFinished, vi } from 'vitest';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import { generateDatasets, networkPreset, Simulation } from '../../../src/sim/index.js';
import { SimulatedComputer } from '../../../src/testing/computer.js';
import { createTestConsortium } from '../../../src/testing/index.js';
import { SimulatedNetwork } from '../../../src/testing/network.js';

/**
 * Every message takes equally long, because a bank merges the changes of its status that fall close together. The time is
 * longer than all of a node's pauses in an epoch, so that the time of a seal gives its message delays.
 */
const LATENCY_MS = 200;

it.each([
  [4, 'shared'],
  [4, 'private'],
  [3, 'shared'],
  [17, 'shared'],
] as const)(
  'the simulator counts the messages, the delays and the barrier’s bytes of %i nodes in a quiet %s epoch',
  async (size, profile) => {
    const banks = [...'abcdefghijklmnopq'].slice(0, size);
    const pairs = size * (size - 1);
    const { schema, datasets, truth } = generateDatasets({ banks, records: 3, divergence: 0 });
    const network = {
      ...networkPreset('synchronous', { banks: size, latencyMs: 2 * LATENCY_MS }),
      latencyMs: { min: LATENCY_MS, max: LATENCY_MS },
      jitterMs: 0,
    };
    const simulation = await Simulation.create({ schema, datasets, profile, network, seed: 1 });

    const latency = vi.spyOn(SimulatedNetwork.prototype, 'latency').mockReturnValue(LATENCY_MS);
    // The simulator has no disks, and uneven syncs would change which votes share a status.
    vi.spyOn(SimulatedComputer.prototype, 'syncMs').mockReturnValue(0);
    onTestFinished(() => void vi.restoreAllMocks());
    // The records arrive with the request, so that the nodes cannot fetch their OPRF outputs ahead of it.
    let isRequested = false;
    const records = () => (isRequested ? truth : []);
    let sealedAt = 0;
    const log = (_: object, event: string) => {
      if (event === 'epoch sealed') sealedAt = nodes.clock.now.getTime();
    };
    const logger = { debug: log, info: log, warn: log, error: log };
    const nodes = await createTestConsortium({ schema, banks, records, profile, logger });
    onTestFinished(() => nodes.close());
    // Nodes also send their status when a link comes up, which is no part of an epoch.
    await nodes.clock.advance(15_000);
    isRequested = true;

    for (const epoch of [0, 1]) {
      const sent: Record<string, number> = {};
      const sizes: Record<string, number> = {};
      (latency.mock.contexts[0] as SimulatedNetwork).onSend = ({ bytes }) => {
        const { channel, message } = decodeFrame(bytes);
        const step = channel === 'epochs' ? messageTypeOf(message) : channel!;
        sent[step] = (sent[step] ?? 0) + 1;
        sizes[step] = (sizes[step] ?? 0) + message.length;
      };
      const requestedAt = nodes.clock.now.getTime();
      await nodes.runEpoch();
      await nodes.clock.advance(3000);
      const { report } = simulation.runEpoch();
      expect(sent, `epoch ${epoch}`).toEqual(report.messages.byStep);
      expect(Object.values(sent).reduce((sum, count) => sum + count)).toBe(report.messages.total);
      expect(Math.floor((sealedAt - requestedAt) / LATENCY_MS)).toBe(report.roundsToSeal);
      expect(sizes['start-barrier']).toBe(report.bytes.byStep['start-barrier']);
      if (size === 4 && profile === 'shared')
        expect(sizes['start-barrier']).toBe((epoch === 0 ? 56 : 62) * pairs);
    }
  },
);
