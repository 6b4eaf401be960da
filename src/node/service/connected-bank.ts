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
import { OverrideSetStore } from '../ledger/override-sets.js';
import { libp2pTransport, loadLibp2p } from '../libp2p/transport.js';
import type { TagEvent, TagOptions } from '../oprf/contract.js';
import { Cosigner } from '../post-quantum/cosigner.js';
import { checkedScheme } from '../post-quantum/schemes.js';
import { connectSigner } from '../signer/connect.js';
import { BankStore, type LogState, type StoreOptions } from '../storage/store.js';
import {
  LINK_REFUSALS,
  type LinkEvent,
  type LinkOptions,
  type PeerTransport,
} from '../transport/contract.js';
import { tlsTransport } from '../transport/tls.js';
import { hasLog, storeFolder } from './config.js';
import type { NodeConfig } from './config-schema.js';
import { MAX_RECONFIGURATION_BYTES, openForwarding } from './forwarding.js';
import { errorFields } from './logger.js';
import { OverrideProvider } from './overriding.js';
import type { ConsortiumConfiguration } from './reconfiguration.js';
import { epochFolder, readProgress } from './result-writer.js';
import type { Session } from './session.js';
import { type CollectorHost, SealSignatureCollector } from './signature-collector.js';
import { postQuantumTopic, rootTopic } from './signature-topics.js';
import type { ConnectedBank, NodeSetup, SessionDependencies } from './types.js';

/** Ups and downs of one link that are told in ten seconds. */
const MAX_LOGGED_FLAPS = 8;

/** Each manifest has a signer of its own: that of a successor listens at the first one's socket with `-E` behind. */
export const signerSocket = (socket: string, { chain }: ConsortiumConfiguration): string =>
  chain.epoch === 0 ? socket : `${socket}-${chain.epoch}`;

const genesisIdOf = ({ previous, manifest }: ConsortiumConfiguration): Uint8Array =>
  previous ? genesisIdOf(previous) : manifest.consortiumId;

/** What makes links of a kind. @throws `LINK_PACKAGES` */
export async function loadTransport(
  kind: NodeConfig['transport'],
): Promise<(options: LinkOptions) => PeerTransport> {
  if (kind === 'tls') return tlsTransport;
  await loadLibp2p();
  return libp2pTransport;
}

/** Opens store or signer, and links. @throws what they do, and leaves nothing open then */
export async function openConnectedBank(
  setup: NodeSetup,
  term: Session,
  around: SessionDependencies,
  told: LogState | undefined,
): Promise<ConnectedBank> {
  const { config, monitor } = around;
  const { bank, listen, keys, keepEpochs } = config;
  const { manifest, chain } = term.consortium;
  const makeLinks = await loadTransport(config.transport);
  const scheme = await checkedScheme(manifest.banks);
  const gatherings: SealSignatureCollector[] = [];
  const identity = keys.signer
    ? await connectSigner(signerSocket(keys.signer, term.consortium))
    : await setup.keyring.secretsOf(term.consortium);
  const peers = Object.fromEntries(Object.entries(config.peers).filter(([id]) => manifest.indexOf(id) >= 0));
  try {
    const links = makeLinks({
      manifest,
      bank,
      identity,
      peers,
      listen,
      onEvent: (event) => onLinkEvent(event, term, around),
    });
    const transport: Transport = {
      start: (receive) =>
        links.start((from, bytes) => {
          monitor.message('received', manifest.banks[from]!.id, bytes.length);
          const { channel, message } = decodeFrame(bytes);
          const gathering = gatherings.find(({ topic }) => topic.channel === channel);
          if (gathering) gathering.receive(from, message);
          else if (channel === 'start-barrier') term.onBarrierStatus(from, message);
          // The node serves the remaining channels, or reports that it does not.
          else if (channel !== 'succession') receive(from, bytes);
          else if (message.length <= MAX_RECONFIGURATION_BYTES) term.forwarded.set(from, message);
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
    const gatherer: CollectorHost = {
      ...{ manifest, index: manifest.indexOf(bank), firstEpoch: chain.epoch },
      ...{ history, linked, send: transport.send, wake: around.wake },
      onRefused: (from, code) => term.onOutput({ type: 'refused', from, code }),
      onFailure: (error) => around.log.alert('error', 'seal not co-signed', errorFields(error)),
    };
    const cosigner = 'endorse' in identity ? null : new Cosigner(manifest, bank, identity, history);
    if (scheme) {
      const founding = genesisIdOf(term.consortium);
      const sign = (epoch: number) =>
        node instanceof Node ? cosigner!.sign(epoch, founding) : node.cosign(epoch);
      const topic = postQuantumTopic(
        { manifest, genesisId: founding },
        scheme,
        (epoch) => epochFolder(config.results, epoch),
        sign,
      );
      gatherings.push(new SealSignatureCollector(topic, gatherer));
    }
    const signRoot = (epoch: number): Promise<Uint8Array> =>
      'endorse' in identity
        ? (node as KeylessNode).signRoot(epoch)
        : signStoredRoot(
            node,
            { manifest, index: gatherer.index, secrets: identity, suite: setup.suite },
            epoch,
          );
    const roots = rootTopic(manifest, setup.suite, (epoch) => epochFolder(config.results, epoch), signRoot);
    gatherings.push(new SealSignatureCollector(roots, gatherer));
    const overrides = new OverrideProvider(new OverrideSetStore(config, manifest, setup.suite), around.log);
    const common = {
      manifest,
      transport,
      onOutput: (event: Output) => {
        if (event.type === 'sealed') overrides.onSealed(event);
        term.onOutput(event);
      },
      onFailure: around.fail,
    };
    const log = told ?? (keys.signer ? 'existing' : await logStateOf(config, term.consortium));
    const store = { bank, directory: storeFolder(config.directory, chain.epoch), chain, log, keepEpochs };
    if (!keys.signer)
      await advancePastPublished({ ...store, manifest }, around.results.progress.published, setup.suite);
    const onTags = (event: TagEvent): void =>
      event.type === 'refused' ? term.onOutput(event) : term.oprf!.onEvent(event);
    const tags =
      manifest.oprf && !keys.signer
        ? { ...(await oprfOptionsOf(setup, term.consortium, around)), onEvent: onTags }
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
    const { previous } = term.consortium;
    let old: PeerTransport | undefined;
    try {
      if (previous && !keys.signer && previous.manifest.indexOf(bank) >= 0)
        old = await openForwarding(links, term.consortium, await setup.keyring.secretsOf(previous), config);
    } catch (error) {
      around.log.write('info', 'succession not forwarded', errorFields(error));
    }
    setup.keyring.erase(term.consortium);
    const endForwarding = async (): Promise<void> => {
      const ending = old?.stop();
      old = undefined;
      await ending;
    };
    return {
      collectors: gatherings,
      tags: node.tags,
      stopForwarding: endForwarding,
      linked,
      announce(bytes) {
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

async function oprfOptionsOf(
  { keyring }: NodeSetup,
  era: ConsortiumConfiguration,
  { config, log }: SessionDependencies,
): Promise<TagOptions> {
  const before = era.previous?.manifest;
  return {
    share: await keyring.shareOf(era, (reason) => log.alert('error', 'no tags served', { reason })),
    directory: join(config.directory, 'tags'),
    isFirstShare:
      !before || before.indexOf(config.bank) < 0 || before.oprf?.version !== era.manifest.oprf!.version,
    threads: config.oprfThreads,
  };
}

/** Whether what lies beside the stores shows that the bank has been in an epoch of this era. @throws `INPUT_UNREADABLE` */
export function hasJoinedEpoch(directory: string, { manifest, chain }: ConsortiumConfiguration): boolean {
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
async function logStateOf({ directory, bank }: NodeConfig, era: ConsortiumConfiguration): Promise<LogState> {
  let before = era.previous;
  while (before && !hasLog(directory, before.chain.epoch)) before = before.previous;
  if (!before || hasLog(directory, era.chain.epoch) || hasJoinedEpoch(directory, era)) return 'existing';
  const { manifest, chain } = before;
  const store = await BankStore.open({ directory: storeFolder(directory, chain.epoch), manifest, bank });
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
async function advancePastPublished(options: StoreOptions, published: number, suite: Suite): Promise<void> {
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

function onLinkEvent(event: LinkEvent, term: Session, { log, monitor }: SessionDependencies): void {
  const peer = event.bank;
  if (event.type === 'up') {
    log.throttled('info', 'link up', { peer, address: event.address }, MAX_LOGGED_FLAPS);
    term.announceAgain();
  } else if (event.type === 'down') {
    log.throttled('warn', 'link down', { peer, code: event.reason }, MAX_LOGGED_FLAPS);
    monitor.notice('info', `The link to ${peer} went down (${event.reason}).`);
  } else {
    const { reason: code, address, count } = event;
    if (code === 'queue-full') term.announceAgain();
    monitor.linkRefused(code, count);
    monitor.notice(
      code === 'unreachable' ? 'info' : 'warn',
      `No link with ${peer ?? 'an unknown caller'} (${code}): ${LINK_REFUSALS[code]}.`,
    );
    // The transport has gathered repeats already.
    log.write('warn', 'link refused', { peer, address, count, code, reason: LINK_REFUSALS[code] });
  }
}
