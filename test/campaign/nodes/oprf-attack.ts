/** Lets a Byzantine node lie as an OPRF server. A simulated core attacks only epochs, so this alters the frames on its links. */

import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { decodeScalar } from '../../../src/crypto/oprf/ristretto.js';
import { decodeFrame, encodeFrame } from '../../../src/host/transport/channels.js';
import { batchId, type OprfMessageBody, signOprfMessage } from '../../../src/protocol/bank/oprf/messages.js';
import type { OprfAttack, OprfAttackContext, OprfSend } from '../../../src/sim/adversaries/adversary.js';
import { oprfBodyOf } from '../../../src/sim/network/message-reader.js';
import type { Cluster, SimulatedNode } from '../../../src/testing/cluster.js';
import { DELTA } from './scenario.js';

function oprfBodyIn(frame: Uint8Array): OprfMessageBody | null {
  const { channel, message } = decodeFrame(frame);
  return channel === 'oprf' ? oprfBodyOf(message) : null;
}

/** Passes each of a node's answers through an attack, which gets only the tools of a server. */
export function attackAnswers(
  { generations, options }: Cluster,
  node: SimulatedNode,
  attack: OprfAttack,
  onLie: () => void,
): void {
  const { ristretto, identity } = options.suite;
  const random = options.random.fork('oprf attack');
  node.wrapLinks = (links, { manifest }, process) => {
    const { shares, secrets } = generations.find((each) =>
      equalBytes(each.manifest.consortiumId, manifest.consortiumId),
    )!;
    const index = manifest.indexOf(node.name);
    const requests = new Map<string, OprfMessageBody>();
    const sendAll = (sends: readonly OprfSend[]): void => {
      for (const { to, bytes } of sends) links.send(to, encodeFrame('oprf', bytes));
    };
    return {
      status: () => links.status(),
      stop: () => links.stop(),
      start: (receive) =>
        links.start((from, frame) => {
          const body = oprfBodyIn(frame);
          if (body?.type === 'request') requests.set(toHex(batchId(body.blinded)), body);
          return receive(from, frame);
        }),
      send(to, frame) {
        const body = oprfBodyIn(frame);
        if (body?.type !== 'answer') return links.send(to, frame);
        const context: Partial<OprfAttackContext> = {
          index,
          random,
          group: ristretto!,
          shares: new Map([[index, decodeScalar(shares![index]!)]]),
          received: requests.get(toHex(body.batch)) ?? null,
          sign: (reply) => signOprfMessage({ manifest, secrets: secrets[index]!, identity }, reply),
          later: (deltas, action) => void process.after(deltas * DELTA, () => sendAll(action())),
          // Only answers pass through the strategy, so the node goes on with its own requests.
          cancel() {},
        };
        const honest = { to, bytes: decodeFrame(frame).message };
        const sends = attack([honest], context as OprfAttackContext);
        if (!sends.includes(honest)) onLie();
        sendAll(sends);
      },
    };
  };
}
