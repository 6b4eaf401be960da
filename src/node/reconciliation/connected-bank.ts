/**
 * Assembles a running bank for one session: its store, its links, and the channels that the service adds.
 */

import { join } from 'node:path';
import { decode } from '../../crypto/encoding/encoding.js';
import { signRoot } from '../../protocol/seal/receipts/cose.js';
import { extendChain, sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Output } from '../../protocol/wire/effects.js';
import { logEntryCodec } from '../../protocol/wire/write-ahead-log.js';
import { decodeFrame, encodeFrame, shareTransport } from '../host/channels.js';
import { Node } from '../host/node.js';
import type { Transport } from '../host/transport.js';
import { NodePeriods } from '../matching/periods.js';
import { createMatchingStore } from '../matching/store.js';
import { isMatching } from '../matching/terms.js';
import type { OprfEvent, OprfOptions } from '../oprf/types.js';
import { NodeReplication } from '../replication/node-replication.js';
import type { NodeConfig } from '../service/config.js';
import { hasLog, storeFolder } from '../service/config.js';
import { errorFields } from '../service/logger.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';
import { openForwarding } from '../service/reconfiguration.js';
import type { ConnectedBank, LinksFor, NodeSetup, SessionDependencies } from '../service/types.js';
import { BankStore, type LogState, type StoreOptions } from '../storage/store.js';
import { tlsTransport } from '../transport/tls.js';
import { LINK_REFUSALS, type LinkEvent, type PeerTransport } from '../transport/types.js';
import { RecordsFile } from './records-file.js';
import { readProgress } from './result-writer.js';
import { RootSignatureCollector } from './root-signature-collector.js';
import type { Session } from './session.js';

/** The most times in ten seconds that a link is logged as going up, and likewise as going down. */
const MAX_LOGGED_FLAPS = 8;

/**
 * Returns the function that creates a session's links, over the caller's transport if there is one, and
 * otherwise over the one that the settings describe.
 */
function linkFactoryOf(
  { transport }: NodeSetup,
  config: NodeConfig,
  onEvent: (event: LinkEvent) => void,
): LinksFor {
  const { bank, listen } = config;
  if (transport) return (membership) => transport.links({ onEvent, ...membership, bank });
  const tcp = tlsTransport({ listen: listen!, peers: config.peers });
  return (membership, peers) => {
    if (peers) tcp.setPeers({ ...config.peers, ...peers });
    return tcp.links({ onEvent, ...membership, bank });
  };
}

/** A running bank, with its periods if the schema has matching rules. */
export type ServedBank = ConnectedBank & { readonly periods: NodePeriods | null };

/**
 * Opens the bank's store and starts its links. If that fails, nothing is left open.
 * @param statedLog the state of the write-ahead log, if the operator gave one with `--log`
 */
export async function openConnectedBank(
  setup: NodeSetup,
  session: Session,
  dependencies: SessionDependencies,
  statedLog: LogState | undefined,
): Promise<ServedBank> {
  const { config, monitor } = dependencies;
  const { bank, keepEpochs } = config;
  const { manifest, chain } = session.consortium;
  const reportLink = (event: LinkEvent): void => onLinkEvent(event, session, dependencies);
  const linksFor = linkFactoryOf(setup, config, reportLink);
  let periods: NodePeriods | null = null;
  const secrets = await setup.keyring.secretsOf(session.consortium);
  const links = linksFor({ manifest, identity: secrets });
  const transport: Transport = {
    start: (receive) =>
      links.start((from, bytes) => {
        monitor.message('received', manifest.banks[from]!.id, bytes.length);
        const { channel, message } = decodeFrame(bytes);
        if (channel === 'receipts') collector.receive(from, message);
        else if (channel === 'start-barrier') session.step({ type: 'message', from, bytes: message });
        else if (!manifest.hasTable && (channel === 'matching' || channel === 'period-requests'))
          periods?.receive(from, channel, message);
        // The bank itself handles the remaining channels, or refuses them.
        else if (channel !== 'succession') receive(from, bytes);
        else session.step({ type: 'forwarded', from, bytes: message });
      }),
    send(to, bytes) {
      monitor.message('sent', manifest.banks[to]!.id, bytes.length);
      links.send(to, bytes);
    },
    stop: () => links.stop(),
  };
  const linked = () => links.status().peers.flatMap(({ state, index }) => (state === 'up' ? [index] : []));
  const history = (epoch: number): Promise<Uint8Array[] | null> => node.history(epoch);
  const index = manifest.indexOf(bank);
  const collector = new RootSignatureCollector({
    manifest,
    index,
    suite: setup.suite,
    results: config.results,
    sign: (seal) => signRoot(manifest, seal, index, secrets, setup.suite),
    firstEpoch: chain.epoch,
    history,
    linked,
    send: transport.send,
    wake: dependencies.wake,
    onRefused: (from, code) => session.onOutput({ type: 'refused', from, code }),
    onFailure: (error) => dependencies.log.alert('error', 'result root not signed', errorFields(error)),
  });
  const transports = (config.replication || setup.machine) && shareTransport(transport);
  const common = {
    manifest,
    transport: transports?.epochs ?? transport,
    onOutput: (event: Output) => session.onOutput(event),
    onFailure: dependencies.fail,
  };
  // A bank that has run epochs and now turns replication on states `new` for the replica alone.
  const isReplicaOnly = statedLog === 'new' && transports && hasLog(config.directory, chain.epoch);
  const log = isReplicaOnly ? 'existing' : (statedLog ?? (await logStateOf(config, session.consortium)));
  const store = { bank, directory: storeFolder(config.directory, chain.epoch), chain, log, keepEpochs };
  await advancePastPublished({ ...store, manifest }, dependencies.results.progress.published, setup.suite);
  const onOprf = (event: OprfEvent): void =>
    event.type === 'refused' ? session.onOutput(event) : session.oprf!.onEvent(event);
  const oprf = manifest.oprf
    ? { ...(await oprfOptionsOf(setup, session.consortium, dependencies)), onEvent: onOprf }
    : undefined;
  const node = await Node.open({
    ...common,
    ...store,
    ...setup.proving,
    ...(setup.reconcile && { reconcile: setup.reconcile }),
    suite: setup.suite,
    secrets,
    oprf,
  }).finally(() => oprf?.share?.fill(0));
  if (node.droppedBytes > 0)
    dependencies.log.alert('warn', 'incomplete record dropped', {
      bytes: node.droppedBytes,
      reason: `this is expected after a power failure or a full disk; if ${store.directory} was copied or damaged instead, stop the node and start it once with --log lost`,
    });
  const { consortium } = session;
  const replication = transports
    ? await NodeReplication.open({
        setup,
        consortium,
        dependencies,
        secrets,
        transports,
        links,
        linksFor,
        statedLog,
        bankLog: log,
        onStateChanged: () => periods?.onLogChanged(),
      }).catch(async (error) => {
        await node.close();
        throw error;
      })
    : null;
  if (isMatching(manifest.schema))
    try {
      if (statedLog === 'new') await createMatchingStore({ ...config, manifest });
      const replica = replication?.replica ?? null;
      periods = await NodePeriods.open({
        setup,
        dependencies,
        secrets,
        replica,
        send: transport.send,
        linked,
      });
      await periods.start();
    } catch (error) {
      await Promise.resolve(replication?.close()).finally(() => node.close());
      throw error;
    }
  const { previous } = session.consortium;
  let forwarding: PeerTransport | undefined;
  try {
    if (previous && previous.manifest.indexOf(bank) >= 0)
      forwarding = await openForwarding(
        linksFor,
        session.consortium,
        await setup.keyring.secretsOf(previous),
        config,
        (from) => session.mayForwardTo(from),
        reportLink,
      );
  } catch (error) {
    dependencies.log.write('info', 'reconfiguration not forwarded', errorFields(error));
  }
  setup.keyring.erase(session.consortium);
  const stopForwarding = async (): Promise<void> => {
    const ending = forwarding?.stop();
    forwarding = undefined;
    await ending;
  };
  return {
    collector,
    replication,
    periods,
    oprf: node.oprf,
    stopForwarding,
    linked,
    rejection: () => describeRejection(links, manifest.faults),
    announce: (to, status) => transport.send(to, encodeFrame('start-barrier', status)),
    status: () => node,
    bases: node.bases,
    baseOf: (epoch) => (node.next.epoch === epoch ? node.base : null),
    pruneBases: (before) => node.pruneBases(before),
    reconcile: (records, options) => node.reconcile(records, options),
    signReconfiguration: (successor, epoch) => node.signReconfiguration(successor, epoch),
    withdraw: (epoch, run) => node.withdraw(epoch, run),
    catchUp: () => node.catchUp(),
    history,
    close: () =>
      Promise.resolve(periods?.close())
        .finally(() => replication?.close())
        .finally(() => node.close())
        .finally(() => Promise.all([stopForwarding(), links.stop()])),
  };
}

async function oprfOptionsOf(
  { keyring }: NodeSetup,
  consortium: ConsortiumConfiguration,
  { config, log }: SessionDependencies,
): Promise<OprfOptions> {
  const before = consortium.previous?.manifest;
  return {
    share: await keyring.shareOf(consortium, (reason) =>
      log.alert('error', 'OPRF share missing', { reason }),
    ),
    // The name of this folder is part of the on-disk format.
    directory: join(config.directory, 'oprf'),
    isFirstShare:
      !before ||
      before.indexOf(config.bank) < 0 ||
      before.oprf?.version !== consortium.manifest.oprf!.version,
    threads: config.oprfThreads,
  };
}

/**
 * Returns whether the bank has joined an epoch under this configuration, judging by `progress.json` and
 * `records` in its state folder.
 * @throws `INPUT_UNREADABLE`
 */
export function hasJoinedEpoch(directory: string, { manifest, chain }: ConsortiumConfiguration): boolean {
  return readProgress(directory).published > chain.epoch || new RecordsFile(directory, manifest).exists;
}

/**
 * Determines the expected state of a configuration's write-ahead log, if the operator did not state it. A
 * successor's log may start empty only if the predecessor's log records everything that the bank has signed.
 * If the predecessor's log replaced a lost one, the bank may already have signed under the successor, so the
 * successor's log counts as lost too.
 */
async function logStateOf(
  { directory, bank }: NodeConfig,
  consortium: ConsortiumConfiguration,
): Promise<LogState> {
  let before = consortium.previous;
  while (before && !hasLog(directory, before.chain.epoch)) before = before.previous;
  if (!before || hasLog(directory, consortium.chain.epoch) || hasJoinedEpoch(directory, consortium))
    return 'existing';
  const { manifest, chain } = before;
  const store = await BankStore.open({ directory: storeFolder(directory, chain.epoch), manifest, bank });
  await store.close();
  const codec = logEntryCodec(manifest.size);
  let isLost = false;
  for (const entry of store.entries.map((bytes) => decode(codec, bytes))) {
    if (entry.type === 'amnesia') isLost = true;
    else if (entry.type === 'abstained') isLost = entry.through >= consortium.chain.epoch;
  }
  return isLost ? 'lost' : 'init';
}

/**
 * Advances the write-ahead log past a sealed epoch whose results are written. `Node.close` normally does
 * this, but not in a process that was killed. The bank would then wait for that epoch's rows again, forever
 * if the other banks went down with it.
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

/**
 * Explains that f + 1 peers, and so an honest one, reject this bank's links. Returns null if fewer do. A peer
 * gives no reason to a caller that it cannot authenticate, so the cause is only likely.
 */
function describeRejection(links: PeerTransport, faults: number): string | null {
  const rejecting = links.status().peers.filter(({ reason }) => reason === 'rejected');
  if (rejecting.length <= faults) return null;
  const names = rejecting.map(({ bank }) => bank).join(', ');
  return (
    `its links are rejected by ${names}, probably because they run another manifest. If this lasts, ask ` +
    'their operators. If this bank was removed, stop this node, and ask them what became of its last submissions'
  );
}

function onLinkEvent(event: LinkEvent, session: Session, { log, monitor }: SessionDependencies): void {
  const peer = event.bank;
  if (event.type === 'up') {
    log.throttled('info', 'link up', { peer, address: event.address }, MAX_LOGGED_FLAPS);
    session.step({ type: 'resend' });
  } else if (event.type === 'down') {
    log.throttled('warn', 'link down', { peer, code: event.reason }, MAX_LOGGED_FLAPS);
    monitor.notice('info', `The link to ${peer} went down (${event.reason}).`);
  } else {
    const { reason: code, address, count, cause } = event;
    if (code === 'queue-full') session.step({ type: 'resend' });
    monitor.linkRefused(code, count);
    if (code === 'second-copy' || code === 'own-second-copy') {
      log.alert('error', 'second copy', { peer, address, code, reason: LINK_REFUSALS[code] });
      return;
    }
    monitor.notice(
      code === 'unreachable' ? 'info' : 'warn',
      `No link with ${peer ?? 'an unknown caller'} (${code}): ${LINK_REFUSALS[code]}.`,
    );
    // The transport has already merged repeated refusals, so this is not throttled.
    const reason = cause === undefined ? LINK_REFUSALS[code] : `${LINK_REFUSALS[code]}: ${cause}`;
    log.write('warn', 'link refused', { peer, address, count, code, reason });
  }
}
