import { expect, it, onTestFinished, vi } from 'vitest';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import { generateDatasets, networkPreset, Simulation } from '../../../src/sim/index.js';
import { SimulatedComputer } from '../../../src/testing/computer.js';
import { createTestConsortium } from '../../../src/testing/index.js';
import { SimulatedNetwork } from '../../../src/testing/network.js';

const BANKS = ['a', 'b', 'c', 'd'];
const PAIRS = BANKS.length * (BANKS.length - 1);
/** Every message takes equally long, because a bank merges the changes of its status that fall close together. */
const LATENCY_MS = 20;

it.each(['shared', 'private'] as const)(
  'the simulator counts the messages and the barrier’s bytes that nodes send in a quiet %s epoch',
  async (profile) => {
    const { schema, datasets, truth } = generateDatasets({ banks: BANKS, records: 3, divergence: 0 });
    const network = {
      ...networkPreset('synchronous', { banks: 4 }),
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
    const nodes = await createTestConsortium({ schema, banks: BANKS, records, profile });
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
      await nodes.runEpoch();
      await nodes.clock.advance(3000);
      const { report } = simulation.runEpoch();
      // Only nodes collect signatures for receipts, which follows the epoch.
      expect(sent, `epoch ${epoch}`).toEqual({ ...report.messages.byStep, receipts: expect.any(Number) });
      expect(sizes['start-barrier']).toBe(report.bytes.byStep['start-barrier']);
      if (profile === 'shared') expect(sizes['start-barrier']).toBe((epoch === 0 ? 78 : 86) * PAIRS);
      // Each bank sends each other one its signature, and requests none.
      expect(sizes.receipts).toBe(73 * PAIRS);
    }
  },
);
