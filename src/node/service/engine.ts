import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { extendChain, sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Output } from '../../protocol/wire/effects.js';
import { logEntryCodec } from '../../protocol/wire/write-ahead-log.js';
import { decodeFrame, encodeFrame } from '../host/channels.js';
import { KeylessNode } from '../host/keyless-node.js';
import { Node } from '../host/node.js';
import { signStoredRoot } from '../host/stored-root.js';
import type { Transport } from '../host/transport.js';
import { Registers } from '../ledger/registers.js';
import { libp2pTransport, loadLibp2p } from '../libp2p/transport.js';
import type { TagEvent, TagOptions } from '../oprf/contract.js';
import { Cosigner } from '../post-quantum/cosigner.js';
import { checkedScheme } from '../post-quantum/schemes.js';
import { connectSigner } from '../signer/connect.js';
import type { LogState } from '../storage/store.js';
import { BankStore, type StoreOptions } from '../storage/store.js';
import {
  LINK_REFUSALS,
  type LinkEvent,
  type LinkOptions,
  type PeerTransport,
} from '../transport/contract.js';
import { tlsTransport } from '../transport/tls.js';
import { hasLog, storeOf } from './config.js';
import type { NodeConfig } from './config-schema.js';
import { MAX_SUCCESSION_BYTES, openForwarding } from './forwarding.js';
import { factsOf } from './logger.js';
import { Overriding } from './overriding.js';
import type { Engine, Setup, Surroundings } from './parts.js';
import { folderOf, readProgress } from './results.js';
import { type Gatherer, Gathering } from './signature-collector.js';
import { postQuantumTopic, rootTopic } from './signature-topics.js';
import type { Era } from './succession.js';
import type { Term } from './term.js';

/** Ups and downs of one link that are told in ten seconds. */
const FLAPS = 8;

/** Each manifest has a signer of its own: that of a successor listens at the first one's socket with `-E` behind. */
export const socketOf = (socket: string, { chain }: Era): string =>
  chain.epoch === 0 ? socket : `${socket}-${chain.epoch}`;

const foundingOf = ({ previous, manifest }: Era): Uint8Array =>
  previous ? foundingOf(previous) : manifest.consortiumId;

/** What makes links of a kind. @throws `LINK_PACKAGES` */
export async function loadLinks(
  kind: NodeConfig['transport'],
): Promise<(options: LinkOptions) => PeerTransport> {
  if (kind === 'tls') return tlsTransport;
  await loadLibp2p();
  return libp2pTransport;
}

/** Opens store or signer, and links. @throws what they do, and leaves nothing open then */
export async function openEngine(
  setup: Setup,
  term: Term,
  around: Surroundings,
  told: LogState | undefined,
): Promise<Engine> {
  const { config, monitor } = around;
  const { bank, listen, keys, keepEpochs } = config;
  const { manifest, chain } = term.era;
  const makeLinks = await loadLinks(config.transport);
  const scheme = await checkedScheme(manifest.banks);
  const gatherings: Gathering[] = [];
  const identity = keys.signer
    ? await connectSigner(socketOf(keys.signer, term.era))
    : await setup.keyring.of(term.era);
  const peers = Object.fromEntries(Object.entries(config.peers).filter(([id]) => manifest.indexOf(id) >= 0));
  try {
    const links = makeLinks({
      manifest,
      bank,
      identity,
      peers,
      listen,
      onEvent: (event) => onLink(event, term, around),
    });
    const transport: Transport = {
      start: (receive) =>
        links.start((from, bytes) => {
          monitor.message('received', manifest.banks[from]!.id, bytes.length);
          const { channel, message } = decodeFrame(bytes);
          const gathering = gatherings.find(({ topic }) => topic.channel === channel);
          if (gathering) gathering.receive(from, message);
          else if (channel === 'start-barrier') term.onCall(from, message);
          // The node serves the remaining channels, or reports that it does not.
          else if (channel !== 'succession') receive(from, bytes);
          else if (message.length <= MAX_SUCCESSION_BYTES) term.forwarded.set(from, message);
          else term.onOutput({ type: 'refused', from, code: 'SUCCESSION_TOO_LONG' });
        }),
      send(to, bytes) {
        monitor.message('sent', manifest.banks[to]!.id, bytes.length);
        links.send(to, bytes);
      },
      stop: () => links.stop(),
    };
    const linked = () => links.status().peers.flatMap(({ state, index }) => (state === 'up' ? [index] : []));
    const history = (epoch: number): Promise<Uint8Array[] | null> => node.history(epoch);
    const gatherer: Gatherer = {
      ...{ manifest, index: manifest.indexOf(bank), first: chain.epoch },
      ...{ history, linked, send: transport.send, wake: around.wake },
      onRefused: (from, code) => term.onOutput({ type: 'refused', from, code }),
      onFailure: (error) => around.log.trouble('error', 'seal not co-signed', factsOf(error)),
    };
    const cosigner = 'endorse' in identity ? null : new Cosigner(manifest, bank, identity, history);
    if (scheme) {
      const founding = foundingOf(term.era);
      const sign = (epoch: number) =>
        node instanceof Node ? cosigner!.sign(epoch, founding) : node.cosign(epoch);
      const topic = postQuantumTopic(
        { manifest, genesisId: founding },
        scheme,
        (epoch) => folderOf(config.results, epoch),
        sign,
      );
      gatherings.push(new Gathering(topic, gatherer));
    }
    const signRoot = (epoch: number): Promise<Uint8Array> =>
      'endorse' in identity
        ? (node as KeylessNode).signRoot(epoch)
        : signStoredRoot(
            node,
            { manifest, index: gatherer.index, secrets: identity, suite: setup.suite },
            epoch,
          );
    const roots = rootTopic(manifest, setup.suite, (epoch) => folderOf(config.results, epoch), signRoot);
    gatherings.push(new Gathering(roots, gatherer));
    const overrides = new Overriding(new Registers(config, manifest, setup.suite), around.log);
    const common = {
      manifest,
      transport,
      onOutput: (event: Output) => {
        if (event.type === 'sealed') overrides.onSealed(event);
        term.onOutput(event);
      },
      onFailure: around.fail,
    };
    const log = told ?? (keys.signer ? 'existing' : await logStateOf(config, term.era));
    const store = { bank, directory: storeOf(config.directory, chain.epoch), chain, log, keepEpochs };
    if (!keys.signer)
      await passPublished({ ...store, manifest }, around.results.progress.published, setup.suite);
    const onTags = (event: TagEvent): void =>
      event.type === 'refused' ? term.onOutput(event) : term.tags!.hear(event);
    const tags =
      manifest.oprf && !keys.signer
        ? { ...(await tagOptionsOf(setup, term.era, around)), onEvent: onTags }
        : undefined;
    const node =
      'endorse' in identity
        ? await KeylessNode.open({ ...common, signer: identity, onTags })
        : await Node.open({
            ...common,
            ...store,
            ...setup.proving,
            suite: setup.suite,
            secrets: identity,
            tags,
          }).finally(() => tags?.share?.fill(0));
    const { previous } = term.era;
    let old: PeerTransport | undefined;
    try {
      if (previous && !keys.signer && previous.manifest.indexOf(bank) >= 0)
        old = await openForwarding(links, term.era, await setup.keyring.of(previous), config);
    } catch (error) {
      around.log.say('info', 'succession not forwarded', factsOf(error));
    }
    setup.keyring.erase(term.era);
    const endForwarding = async (): Promise<void> => {
      const ending = old?.stop();
      old = undefined;
      await ending;
    };
    return {
      gatherings,
      tags: node.tags,
      endForwarding,
      linked,
      call(bytes) {
        for (const to of linked()) transport.send(to, encodeFrame('start-barrier', bytes));
      },
      status: async () => (node instanceof Node ? node : node.status()),
      reconcile: (dataset, options) => node.reconcile(dataset, { ...options, registers: overrides.offers() }),
      succeed: (successor, epoch) => node.succeed(successor, epoch),
      catchUp: async () => node.catchUp(),
      history,
      close: () =>
        node.close().finally(() => Promise.all([endForwarding(), links.stop(), cosigner?.close()])),
    };
  } catch (error) {
    if ('endorse' in identity) await identity.close();
    throw error;
  }
}

async function tagOptionsOf(
  { keyring }: Setup,
  era: Era,
  { config, log }: Surroundings,
): Promise<TagOptions> {
  const before = era.previous?.manifest;
  return {
    share: await keyring.shareOf(era, (reason) => log.trouble('error', 'no tags served', { reason })),
    directory: join(config.directory, 'tags'),
    isFirstShare:
      !before || before.indexOf(config.bank) < 0 || before.oprf?.version !== era.manifest.oprf!.version,
    threads: config.tagThreads,
  };
}

/** Whether what lies beside the stores shows that the bank has been in an epoch of this era. @throws `INPUT_UNREADABLE` */
export function hasBegun(directory: string, { manifest, chain }: Era): boolean {
  const records = join(directory, 'records');
  return (
    readProgress(directory).published > chain.epoch ||
    (existsSync(records) && equalBytes(readFileSync(records).subarray(0, 32), manifest.consortiumId))
  );
}

/**
 * What the store of an era is to find, where the operator has not said. A successor's log is new only beside a predecessor's
 * that knows all that the bank has signed: one that replaced a lost disk cannot say that the bank never went over.
 */
async function logStateOf({ directory, bank }: NodeConfig, era: Era): Promise<LogState> {
  let before = era.previous;
  while (before && !hasLog(directory, before.chain.epoch)) before = before.previous;
  if (!before || hasLog(directory, era.chain.epoch) || hasBegun(directory, era)) return 'existing';
  const { manifest, chain } = before;
  const store = await BankStore.open({ directory: storeOf(directory, chain.epoch), manifest, bank });
  await store.close();
  const codec = logEntryCodec(manifest.size);
  let isLost = false;
  for (const entry of store.entries.map((bytes) => decode(codec, bytes))) {
    if (entry.type === 'amnesia') isLost = true;
    else if (entry.type === 'abstained') isLost = entry.through >= era.chain.epoch;
  }
  return isLost ? 'lost' : 'init';
}

/**
 * Does for a process that was killed what `Node.close` does: moves the log past a sealed epoch whose folder is written. Else the
 * bank would wait for that epoch's rows again, in vain where the others went down with it.
 */
async function passPublished(options: StoreOptions, published: number, suite: Suite): Promise<void> {
  if (options.log === 'new' || options.log === 'lost') return;
  const { manifest } = options;
  const store = await BankStore.open(options);
  try {
    const { chain } = store;
    const [sealed] = (chain.epoch < published && (await store.page(chain.epoch))) || [];
    if (sealed)
      await store.advance(
        extendChain({ manifest, suite, chain }, decode(sealedEpochCodec(manifest.size), sealed)),
        [],
      );
  } finally {
    await store.close();
  }
}

function onLink(event: LinkEvent, term: Term, { log, monitor }: Surroundings): void {
  const peer = event.bank;
  if (event.type === 'up') {
    log.seldom('info', 'link up', { peer, address: event.address }, FLAPS);
    term.repeat();
  } else if (event.type === 'down') {
    log.seldom('warn', 'link down', { peer, code: event.reason }, FLAPS);
    monitor.notice('info', `The link to ${peer} went down (${event.reason}).`);
  } else {
    const { reason: code, address, count } = event;
    if (code === 'queue-full') term.repeat();
    monitor.linkRefused(code, count);
    monitor.notice(
      code === 'unreachable' ? 'info' : 'warn',
      `No link with ${peer ?? 'an unknown caller'} (${code}): ${LINK_REFUSALS[code]}.`,
    );
    // The transport has gathered repeats already.
    log.say('warn', 'link refused', { peer, address, count, code, reason: LINK_REFUSALS[code] });
  }
}
