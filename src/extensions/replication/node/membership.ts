// What `openReplica` and `openDecisions` share: the bank's identity under a manifest, and its links.

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { isBytes, toHex } from '../../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import { getOrInsert } from '../../../data/maps.js';
import { throwOptionError } from '../../../data/option-error.js';
import { channelTransport, type SharedTransport, shareTransport } from '../../../host/transport/channels.js';
import type { Transport } from '../../../host/transport/transport.js';
import type { MessageTransportFactory, TransportFactory } from '../../../host/transport/types.js';
import { ownIndex } from '../../../node/epochs/own-keys.js';
import { ignoreDebugSignal } from '../../../system/debug-signal.js';

/**
 * The options that say which bank runs, and how it reaches the others.
 *
 * @category Replication
 * @experimental
 */
export interface MemberOptions {
  /** The consortium's verified manifest. */
  readonly manifest: Manifest;
  /** This bank's name in the manifest. */
  readonly bank: string;
  /** This bank's secret keys. */
  readonly secrets: BankSecrets;
  /**
   * The way to reach the other banks, such as `tlsTransport(…)`. A bank's replica and its decisions may be
   * given the same transport, and then share their connections. Do not also give it to `openBank`.
   */
  readonly transport: TransportFactory | MessageTransportFactory;
}

export const MEMBER_OPTIONS = { manifest: true, bank: true, secrets: true, transport: true } as const;

/**
 * Checks the options of a member, and returns the bank's index. The program has opened the keys itself, so
 * this is also where SIGUSR1 stops opening the debugger.
 * @throws `OPTION_INVALID`, `NODE_BANK_UNKNOWN`, `NODE_KEYS_MISMATCH`
 */
export function memberIndex({ manifest, bank, secrets, transport }: MemberOptions, suite: Suite): number {
  if (!isBytes(manifest?.consortiumId)) {
    throwOptionError('manifest', 'is not a verified manifest; loadManifest creates one from JSON');
  }
  if (typeof secrets?.use !== 'function') throwOptionError('secrets', "is not a bank's secret keys");
  if (typeof transport?.links !== 'function') {
    throwOptionError('transport', 'is not a transport; tlsTransport creates one');
  }
  ignoreDebugSignal();
  return ownIndex(manifest, bank, secrets, suite);
}

type Part = 'log' | 'decisions';

/** The links that run on each transport, by manifest and bank, with the parts that use them. */
const running = new WeakMap<
  MessageTransportFactory,
  Map<string, { shared: SharedTransport; parts: Set<Part> }>
>();

/**
 * Returns the links of a bank's replica or decisions, on the channel that `concordat node` uses for them. A
 * bank can have only one set of links under a manifest, so the first part to start creates it for both.
 */
export function linksOf({ manifest, bank, secrets, transport }: MemberOptions, part: Part): Transport {
  const sets = getOrInsert(running, transport, () => new Map());
  const key = `${toHex(manifest.consortiumId)}/${bank}`;
  let channel: Transport | null = null;
  const stop = async (): Promise<void> => {
    const stopping = channel;
    if (!stopping) return;
    channel = null;
    const { parts } = sets.get(key)!;
    parts.delete(part);
    if (parts.size === 0) sets.delete(key);
    await stopping.stop();
  };
  return {
    async start(receive) {
      const set = sets.get(key) ?? {
        shared: shareTransport(channelTransport(transport.links({ manifest, bank, identity: secrets }))),
        parts: new Set<Part>(),
      };
      if (set.parts.has(part)) throwOptionError('transport', `already carries the ${part} of ${bank}`);
      sets.set(key, set);
      set.parts.add(part);
      channel = set.shared[part];
      try {
        await channel.start(receive);
      } catch (error) {
        await stop();
        throw error;
      }
    },
    send: (to, bytes) => channel?.send(to, bytes),
    stop,
  };
}
