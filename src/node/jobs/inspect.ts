/**
 * Validates `node.json` and everything that it refers to, for `concordat node check` and before a node
 * starts.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { loadBls } from '../../crypto/bls/load.js';
import { needsLog, periodMachine } from '../../matching/period/machine.js';
import { oprfCost } from '../../protocol/oprf/messages.js';
import { expectCompatibleSuccessor } from '../../protocol/reconfiguration/reconfiguration.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { defaultSuite } from '../../protocol/signing/suite.js';
import { formatPosition } from '../../system/errors.js';
import { expectPermissions } from '../../system/input.js';
import { expectDirectory, expectFile } from '../../system/output.js';
import { PostgresFeed } from '../feeds/postgres/postgres-feed.js';
import { expectProver } from '../host/proof-runner.js';
import { expectKeystore, type KeystoreTerminal } from '../keys/keystore.js';
import { readExport } from '../matching/book-reader.js';
import { hasMatchingStore } from '../matching/store.js';
import { expectCanSucceed, expectMatchingManifest, isMatching } from '../matching/terms.js';
import { readToken } from '../operator/access.js';
import { hasJoinedEpoch } from '../reconciliation/connected-bank.js';
import { readProgress } from '../reconciliation/result-writer.js';
import {
  expectReplicaNotTruncated,
  hasReplica,
  loadMachine,
  replicaFile,
} from '../replication/node-replication.js';
import {
  type ConfigProblem,
  type ConfigSource,
  hasLog,
  keystoreFile,
  readConfig,
  storeFolder,
} from '../service/config.js';
import { type BadRowHandler, readRecords } from '../service/data-source.js';
import { Keyring } from '../service/keyring.js';
import {
  type ConsortiumConfiguration,
  epochsWith,
  genesisConfiguration,
  latestConfiguration,
  proposedConfiguration,
  readManifestFile,
} from '../service/reconfiguration.js';
import type { NodeSetup } from '../service/types.js';
import { expectBaseStore } from '../storage/base-store.js';
import { loadSqlite } from '../storage/sqlite.js';
import type { LogState } from '../storage/store.js';
import { basesPath } from '../storage/store.js';

/** The options of {@link inspectNode}. */
export interface InspectOptions {
  /**
   * Whether to also check what a running node would wait for: the export, the OPRF key share and
   * upcoming manifests.
   */
  readonly thorough?: boolean;
  /** The state of the write-ahead log as given by `--log`. Without it, a log must exist. */
  readonly log?: LogState | undefined;
  /** Whether to accept a configuration that leaves the records or the transport to a program. */
  readonly embedded?: boolean;
  /** The program's records, which take the place of `data`. */
  readonly records?: NodeSetup['records'];
  /** The program's transport, which takes the place of `transport`, `listen` and `peers`. */
  readonly transport?: NodeSetup['transport'];
  /** The keystore's password, which takes the place of `keys.passwordFile`. */
  readonly password?: string | undefined;
  /** The PIN of the hardware token, which takes the place of `keys.pinFile`. */
  readonly pin?: string | undefined;
}

type CheckedConfig = ReturnType<typeof readConfig>;

/** The number of bad rows that are reported individually. The rest are only counted. */
const MAX_ROWS = 100;

/**
 * Reads and checks a node's configuration and the files that it names, without writing, locking or connecting
 * anything. A problem suppresses only the checks that depend on it.
 * @returns the problems, and the setup if there are none; the caller must erase the setup's keyring
 * @throws `INPUT_UNREADABLE` if the file is not JSON
 */
export async function inspectNode(
  source: ConfigSource,
  options: InspectOptions,
  terminal?: KeystoreTerminal,
): Promise<{ setup: NodeSetup | null; problems: ConfigProblem[] }> {
  const checked = readConfig(source);
  const { bank, manifest, successors, keys, proofKeys } = checked.valid;
  const suite = defaultSuite(await loadBls());
  await checkPaths(checked, source);
  const first = manifest
    ? await checked.check('manifest', () => genesisConfiguration(readManifestFile(manifest, suite)))
    : undefined;
  const consortium =
    first && successors
      ? await checked.check('successors', () => latestConfiguration(first, successors, suite))
      : first;
  checkTransport(checked, consortium, options);
  if (consortium) checkBanks(checked, consortium);
  checkRecords(checked, consortium, options);
  const keyring =
    bank && keys && successors
      ? new Keyring({ bank, keys, successors }, suite, terminal, {
          password: options.password,
          pin: options.pin,
        })
      : null;
  await checkKeys(checked, consortium, keyring, options);
  let proving: NodeSetup['proving'] = {};
  if (consortium && keys) {
    await checked.check('proofKeys', async () => {
      if (proofKeys)
        proving = {
          prover: await (await import('../../zk/index.js')).openProver({ keys: { file: proofKeys } }),
        };
      expectProver({ ...proving, manifest: consortium.manifest });
    });
    await checkLog(checked, consortium, options);
  }
  const machine =
    consortium && isMatching(consortium.manifest.schema)
      ? await checkMatching(checked, consortium, suite, options)
      : await checkReplication(checked, options);
  if (consortium && options.thorough) await checkRuntimeInputs(checked, consortium, keyring, suite);
  const problems = checked.problems.sort(
    (a, b) => (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0),
  );
  if (problems.length === 0)
    return {
      problems,
      setup: {
        source,
        config: checked.orThrow(),
        consortium: consortium!,
        suite,
        keyring: keyring!,
        proving,
        records: options.records,
        transport: options.transport,
        machine,
      },
    };
  keyring?.erase();
  return { problems, setup: null };
}

async function checkLog(
  checked: CheckedConfig,
  consortium: ConsortiumConfiguration,
  { log }: InspectOptions,
): Promise<void> {
  const { directory } = checked.valid;
  if (!directory || log === 'lost' || hasLog(directory, consortium.chain.epoch)) return;
  if (await checked.check('directory', () => hasJoinedEpoch(directory, consortium)))
    checked.report(
      'directory',
      `${directory} has no log of the manifest in force, under which this bank has run: start once with --log lost`,
    );
  else if (!log && !consortium.earlierEpochs.some((first) => hasLog(directory, first)))
    checked.report(
      'directory',
      `${directory} has no log: mount it; or start once with --log new if this bank has never signed, else with --log lost`,
    );
}

/** Returns whether a member was left out, as opposed to being invalid. */
const isAbsent = ({ valid, problems }: CheckedConfig, member: keyof CheckedConfig['valid']): boolean =>
  !valid[member] && !problems.some((each) => each.member.startsWith(member));

/** Checks that the node has records if it needs them, and only then. */
function checkRecords(
  checked: CheckedConfig,
  consortium: ConsortiumConfiguration | undefined,
  { records, embedded }: InspectOptions,
): void {
  const { data, epochs } = checked.valid;
  if (consortium && isMatching(consortium.manifest.schema)) {
    if (!records && !embedded && isAbsent(checked, 'data'))
      checked.report('data', 'is missing; matching needs data, or the option records of openBank');
    return;
  }
  if ((data || records) && consortium?.manifest.hasTable === false)
    checked.report(records ? 'records' : 'data', 'has no effect, because the consortium has no table');
  if (records || embedded || !isAbsent(checked, 'data')) return;
  if (isAbsent(checked, 'replication'))
    checked.report(
      'data',
      'is missing; a node needs data for epochs (or the option records of openBank), or replication, or both',
    );
  if (epochs?.cron || epochs?.follow.length) checked.report('epochs', 'has no effect without data');
}

/**
 * Checks a built-in transport and its addresses. Addresses of banks outside the manifest are allowed: those
 * banks may be about to join, or have left.
 */
function checkTransport(
  checked: CheckedConfig,
  consortium: ConsortiumConfiguration | undefined,
  options: InspectOptions,
): void {
  const { transport, bank, peers } = checked.valid;
  if (options.transport || (transport === 'custom' && options.embedded)) return;
  if (transport === 'custom') {
    checked.report('transport', 'is custom, so a program must pass its own transport to openBank');
    return;
  }
  if (isAbsent(checked, 'listen')) checked.report('listen', 'is missing');
  if (!consortium || !peers) return;
  const ids = consortium.manifest.banks.map(({ id }) => id);
  for (const id of ids.filter((each) => each !== bank)) {
    const twin = ids.find((other) => peers[other] === peers[id]);
    if (!Object.hasOwn(peers, id)) checked.report(`peers.${id}`, 'is missing');
    else if (twin !== id) checked.report(`peers.${id}`, `is also the address of ${twin}`);
  }
}

/** Checks the `replication` section, and returns the state machine that it names. */
async function checkReplication(
  checked: CheckedConfig,
  options: InspectOptions,
): Promise<NodeSetup['machine']> {
  const file = checked.valid.replication?.machine;
  if (!file) return undefined;
  await checked.check('replication', loadSqlite);
  await checkReplica(checked, options);
  return checked.check('replication.machine', () => loadMachine(file));
}

/** Checks what bilateral matching needs and cannot work with, and returns the state machine of its log, if it has one. */
async function checkMatching(
  checked: CheckedConfig,
  { manifest, previous }: ConsortiumConfiguration,
  suite: Suite,
  options: InspectOptions,
): Promise<NodeSetup['machine']> {
  const { replication, directory } = checked.valid;
  await checked.check('manifest', () => expectMatchingManifest(manifest));
  if (previous) await checked.check('successors', () => expectCanSucceed(manifest.schema));
  if (replication?.machine)
    checked.report('replication.machine', 'must be left out, because matching runs its own state machine');
  if (directory && options.log !== 'new' && !hasMatchingStore(directory))
    checked.report(
      'directory',
      `${directory} has no open items: mount it, or start once with --log new if this bank has never matched. Lost open items cannot be recovered (docs/guides/run-matching.md)`,
    );
  if (!needsLog(manifest)) return undefined;
  await checked.check('manifest', loadSqlite);
  await checkReplica(checked, options);
  return periodMachine(manifest, suite);
}

async function checkReplica(checked: CheckedConfig, { log, thorough }: InspectOptions): Promise<void> {
  const { directory } = checked.valid;
  if (
    directory &&
    !log &&
    !hasReplica(directory) &&
    !checked.problems.some(({ member }) => member === 'directory')
  )
    checked.report(
      'directory',
      `${replicaFile(directory)} is missing or empty: start once with --log new if this bank has never run the replicated log, else with --log lost`,
    );
  // A node that starts finds this when it opens the store.
  if (directory && thorough) await checked.check('directory', () => expectReplicaNotTruncated(directory));
}

async function checkPaths(checked: CheckedConfig, source: ConfigSource): Promise<void> {
  const { valid } = checked;
  if (typeof source === 'string') await checked.check('', () => expectPermissions(source, 'trusted'));
  for (const member of ['manifest', 'successors', 'results', 'directory'] as const) {
    const path = valid[member];
    if (!path) continue;
    await checked.check(member, () => {
      if (member !== 'manifest') expectDirectory(path);
      expectPermissions(path, member === 'directory' ? 'secret' : 'trusted');
      if (member === 'directory') readProgress(path);
    });
  }
  if (valid.results && valid.results === valid.directory)
    checked.report('results', 'must be another folder than directory');
  const { http } = valid;
  if (!http) return;
  if (http.listen === valid.listen) checked.report('http.listen', 'is where the node listens for banks');
  await checked.check(
    'http.tokenFile',
    () => void (existsSync(http.tokenFile) ? readToken : expectFile)(http.tokenFile),
  );
}

/** Checks that the banks which the configuration names are in the manifest. */
function checkBanks(checked: CheckedConfig, { manifest }: ConsortiumConfiguration): void {
  const { bank, epochs } = checked.valid;
  const ids = manifest.banks.map(({ id }) => id);
  const unknown = `is not in the manifest, which has ${ids.join(', ')}`;
  if (bank && !ids.includes(bank)) checked.report('bank', unknown);
  for (const [i, id] of (epochs?.follow ?? []).entries())
    if (!ids.includes(id)) checked.report(`epochs.follow[${i}]`, unknown);
}

async function checkKeys(
  checked: CheckedConfig,
  consortium: ConsortiumConfiguration | undefined,
  keyring: Keyring | null,
  options: InspectOptions,
): Promise<void> {
  const { keys, bank, successors } = checked.valid;
  if (!keys) return;
  const { keystore } = keys;
  const secretFiles = {
    'keys.passwordFile': options.password === undefined ? keys.passwordFile : undefined,
    'keys.pinFile': options.pin === undefined ? keys.pinFile : undefined,
  };
  let areFilesThere = true;
  for (const [member, file] of Object.entries(secretFiles)) {
    if (!file) continue;
    await checked.check(member, () => expectPermissions(file, 'secret'));
    if (existsSync(file)) continue;
    checked.report(member, `${file} is not there`);
    areFilesThere = false;
  }
  await checked.check('keys.keystore', async () => {
    const file = consortium && successors ? keystoreFile({ keys, successors }, consortium) : keystore;
    expectKeystore(file);
    expectPermissions(file, 'secret');
    if (consortium && bank && consortium.manifest.indexOf(bank) >= 0 && areFilesThere)
      (await keyring?.shareOf(consortium, options.thorough ? undefined : () => {}))?.fill(0);
  });
}

/**
 * Returns a warning if the first epoch under a new OPRF key needs more evaluations for this many records than
 * the allowance and one period's budget grant. Otherwise returns null.
 */
function firstEpochShortfall(
  { manifest, previous }: ConsortiumConfiguration,
  records: number,
): string | null {
  const { oprf } = manifest;
  if (!oprf || previous?.manifest.oprf?.version === oprf.version) return null;
  const needed = oprfCost(2 * records);
  const granted = oprf.allowance + oprf.budget;
  if (needed <= granted) return null;
  const periods = Math.ceil((needed - granted) / oprf.budget);
  return `its ${records} records take ${needed} OPRF evaluations and the manifest grants ${granted}, so this bank would join only after ${periods} renewals of the budget: check that this is the right export, or agree on a manifest with "records" of ${records} or more`;
}

async function checkRuntimeInputs(
  checked: CheckedConfig,
  consortium: ConsortiumConfiguration,
  keyring: Keyring | null,
  suite: Suite,
): Promise<void> {
  const { data, bank = '', keys, directory, successors, transport } = checked.valid;
  const peers = transport === 'custom' ? undefined : checked.valid.peers;
  const isUsable = (member: string): boolean => !checked.problems.some((each) => each.member === member);
  const epoch = Math.max(
    consortium.chain.epoch,
    directory && isUsable('directory') ? readProgress(directory).published : 0,
  );
  if (directory && isUsable('directory') && consortium.manifest.hasTable) {
    const bases = basesPath(storeFolder(directory, consortium.chain.epoch));
    await checked.check('directory', () => expectBaseStore(bases, consortium.manifest));
  }
  let rows = 0;
  const settings = { data, bank, epochs: checked.valid.epochs };
  const onBadRow: BadRowHandler = ({ file, line, column, reason }) => {
    // The first bad row is already named in the reader's error.
    if (!data?.skipBadRows && rows++ > 0 && rows <= MAX_ROWS)
      checked.report('data.source', `${formatPosition(file, line, column)}: ${reason}`);
  };
  if (data?.publication)
    await checked.check('data.publication', () =>
      new PostgresFeed(settings, consortium.manifest.schema).check(),
    );
  if (data && isMatching(consortium.manifest.schema))
    await checked.check('data.source', () =>
      readExport(settings, consortium.manifest, Math.max(1, epoch), onBadRow),
    );
  else if (data) {
    const reading = await checked.check('data.source', () =>
      readRecords(settings, consortium.manifest, epoch, onBadRow),
    );
    const shortfall =
      reading && epoch === consortium.chain.epoch && firstEpochShortfall(consortium, reading.dataset.size);
    if (shortfall) checked.report('data.source', shortfall);
  }
  if (!successors || !isUsable('successors')) return;
  let upcoming = consortium;
  for (const from of epochsWith(successors, 'manifest').filter((each) => each > consortium.chain.epoch)) {
    const file = join(successors, `${from}.manifest.json`);
    if (from < epoch) checked.report('successors', `${file}: epoch ${from} was sealed without it`);
    await checked.check('successors', async () => {
      expectPermissions(file, 'trusted');
      const manifest = readManifestFile(file, suite);
      expectCompatibleSuccessor(consortium.manifest, manifest);
      expectCanSucceed(consortium.manifest.schema, manifest.schema);
      if (from < epoch || manifest.indexOf(bank) < 0) return;
      upcoming = proposedConfiguration(upcoming, manifest, from);
      for (const { id } of manifest.banks)
        if (peers && id !== bank && consortium.manifest.indexOf(id) < 0 && !Object.hasOwn(peers, id))
          checked.report(`peers.${id}`, `is missing, and needed from epoch ${from}`);
      if (keys && ['keys', 'keys.keystore', 'keys.passwordFile', 'keys.pinFile'].every(isUsable))
        (await keyring?.shareOf(upcoming))?.fill(0);
    });
  }
}
