import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { oprfCost } from '../../protocol/oprf/messages.js';
import { expectCompatibleSuccessor } from '../../protocol/reconfiguration/reconfiguration.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { placeOf } from '../../system/errors.js';
import { expectGuarded } from '../../system/input.js';
import { expectDirectory, expectFile } from '../../system/output.js';
import { expectProver } from '../host/proof-work.js';
import { expectKeystore, type KeystoreTerminal } from '../keys/keystore.js';
import { readToken } from '../operator/access.js';
import { checkedScheme } from '../post-quantum/schemes.js';
import type { LogState } from '../storage/store.js';
import { hasLog, keystoreOf, type Mistake, readConfig } from './config.js';
import { hasBegun, loadLinks, socketOf } from './engine.js';
import { Keyring } from './keyring.js';
import type { Setup } from './parts.js';
import { readProgress } from './results.js';
import { readRecords } from './source.js';
import { type Era, epochsWith, firstEra, latestEra, manifestIn } from './succession.js';

/** What is looked at. */
export interface Scope {
  /** Also what a running node waits for: the export, the signer, its share, successors to come. */
  readonly thorough?: boolean;
  /** What the operator says of the store; without it there has to be one. */
  readonly log?: LogState;
}

type Config = ReturnType<typeof readConfig>;

/** Unreadable rows that are named one by one; the reader counts the rest. */
const MAX_ROWS = 100;

/**
 * Reads a configuration and all that it names. Writes, locks and connects nothing. A mistake hides only what depends on it.
 * @returns no setup where there are mistakes; else its keyring is the caller's to erase
 * @throws `INPUT_UNREADABLE` when the file is no JSON
 */
export async function inspect(
  file: string,
  scope: Scope,
  terminal?: KeystoreTerminal,
): Promise<{ setup: Setup | null; mistakes: Mistake[] }> {
  const checked = readConfig(file);
  const { bank, manifest, successors, keys, proofKeys, transport } = checked.sound;
  const suite = defaultSuite(await loadBls());
  await checkPlaces(checked);
  const first = manifest
    ? await checked.at('manifest', () => firstEra(manifestIn(manifest, suite)))
    : undefined;
  const era =
    first && successors ? await checked.at('successors', () => latestEra(first, successors, suite)) : first;
  if (transport) await checked.at('transport', () => loadLinks(transport));
  if (era) checkBanks(checked, era);
  if (era) await checked.at('manifest', () => checkedScheme(era.manifest.banks));
  const keyring =
    bank && keys && successors ? new Keyring({ bank, keys, successors }, suite, terminal) : null;
  await checkKeys(checked, era, keyring, scope);
  let proving: Setup['proving'] = {};
  if (era && keys?.keystore) {
    await checked.at('proofKeys', async () => {
      if (proofKeys)
        proving = {
          prover: await (await import('../../zk/index.js')).openProver({ keys: { file: proofKeys } }),
        };
      expectProver({ ...proving, manifest: era.manifest });
    });
    await checkLog(checked, era, scope);
  }
  if (era && scope.thorough) await checkAwaited(checked, era, keyring, suite);
  const mistakes = checked.mistakes.sort((a, b) => a.line - b.line || a.column - b.column);
  if (mistakes.length === 0)
    return {
      mistakes,
      setup: { file, config: checked.whole(), era: era!, suite, keyring: keyring!, proving },
    };
  keyring?.erase();
  return { mistakes, setup: null };
}

async function checkLog(checked: Config, era: Era, { log }: Scope): Promise<void> {
  const { directory } = checked.sound;
  if (!directory || log === 'lost' || hasLog(directory, era.chain.epoch)) return;
  if (await checked.at('directory', () => hasBegun(directory, era)))
    checked.note(
      'directory',
      `${directory} has no log of the manifest in force, under which this bank has run: start once with --log lost`,
    );
  else if (!log && !era.earlier.some((first) => hasLog(directory, first)))
    checked.note(
      'directory',
      `${directory} has no log: mount it; or start once with --log new if this bank has never signed, else with --log lost`,
    );
}

async function checkPlaces(checked: Config): Promise<void> {
  const { sound } = checked;
  await checked.at('', () => expectGuarded(checked.file, 'trusted'));
  for (const member of ['manifest', 'successors', 'results', 'directory'] as const) {
    const path = sound[member];
    if (!path) continue;
    await checked.at(member, () => {
      if (member !== 'manifest') expectDirectory(path);
      expectGuarded(path, member === 'directory' ? 'secret' : 'trusted');
      if (member === 'directory') readProgress(path);
    });
  }
  if (sound.results && sound.results === sound.directory)
    checked.note('results', 'must be another folder than directory');
  const { http } = sound;
  if (!http) return;
  if (http.listen === sound.listen) checked.note('http.listen', 'is where the node listens for banks');
  await checked.at(
    'http.tokenFile',
    () => void (existsSync(http.tokenFile) ? readToken : expectFile)(http.tokenFile),
  );
}

/** Addresses of other banks than the manifest's are no mistake: those banks are about to join, or have left. */
function checkBanks(checked: Config, { manifest }: Era): void {
  const { bank, peers, epochs } = checked.sound;
  const ids = manifest.banks.map(({ id }) => id);
  const unknown = `is not in the manifest, which has ${ids.join(', ')}`;
  if (bank && !ids.includes(bank)) checked.note('bank', unknown);
  for (const [i, id] of (epochs?.follow ?? []).entries())
    if (!ids.includes(id)) checked.note(`epochs.follow[${i}]`, unknown);
  if (!peers) return;
  for (const id of ids.filter((each) => each !== bank)) {
    const twin = ids.find((other) => peers[other] === peers[id]);
    if (!Object.hasOwn(peers, id)) checked.note(`peers.${id}`, 'is missing');
    else if (twin !== id) checked.note(`peers.${id}`, `is also the address of ${twin}`);
  }
}

async function checkKeys(
  checked: Config,
  era: Era | undefined,
  keyring: Keyring | null,
  scope: Scope,
): Promise<void> {
  const { keys, bank, successors } = checked.sound;
  if (!keys) return;
  const { keystore, passwordFile, signer } = keys;
  if (signer ? (keystore ?? passwordFile) : !keystore)
    return checked.note('keys', 'must have either a keystore or a signer');
  if (!keystore) return;
  if (passwordFile) await checked.at('keys.passwordFile', () => expectGuarded(passwordFile, 'secret'));
  if (passwordFile && !existsSync(passwordFile))
    checked.note('keys.passwordFile', `${passwordFile} is not there`);
  await checked.at('keys.keystore', async () => {
    const file = era && successors ? keystoreOf({ keys, successors }, era) : keystore;
    expectKeystore(file);
    expectGuarded(file, 'secret');
    if (era && bank && era.manifest.indexOf(bank) >= 0 && (!passwordFile || existsSync(passwordFile)))
      (await keyring?.shareOf(era, scope.thorough ? undefined : () => {}))?.fill(0);
  });
}

/** Explains why the first tagging of so many records under a manifest's new OPRF key takes more than one period; null if it does not. */
function firstTaggingShortfall({ manifest, previous }: Era, records: number): string | null {
  const { oprf: guessing } = manifest;
  if (!guessing || previous?.manifest.oprf?.version === guessing.version) return null;
  const needed = oprfCost(2 * records);
  const granted = guessing.allowance + guessing.budget;
  if (needed <= granted) return null;
  const periods = Math.ceil((needed - granted) / guessing.budget);
  return `its ${records} records take ${needed} OPRF evaluations and the manifest grants ${granted}, so this bank would join only after ${periods} renewals of the budget: check that this is the right export, or agree on a manifest with "records" of ${records} or more`;
}

async function checkAwaited(checked: Config, era: Era, keyring: Keyring | null, suite: Suite): Promise<void> {
  const { data, bank = '', keys, directory, successors, peers } = checked.sound;
  const isUsable = (member: string): boolean => !checked.mistakes.some((each) => each.member === member);
  const epoch = Math.max(
    era.chain.epoch,
    directory && isUsable('directory') ? readProgress(directory).published : 0,
  );
  const socket = keys?.signer && socketOf(keys.signer, era);
  if (socket && !existsSync(socket))
    checked.note(
      'keys.signer',
      `${socket} is not there: does the signer run, and may this user enter ${dirname(socket)}?`,
    );
  let rows = 0;
  if (data) {
    const reading = await checked.at('data.source', () =>
      readRecords(
        { data, bank, epochs: checked.sound.epochs },
        era.manifest,
        epoch,
        ({ file, line, column, reason }) => {
          // The first is named by the reader's refusal.
          if (!data.skipBadRows && rows++ > 0 && rows <= MAX_ROWS)
            checked.note('data.source', `${placeOf(file, line, column)}: ${reason}`);
        },
      ),
    );
    const shortfall =
      reading && epoch === era.chain.epoch && firstTaggingShortfall(era, reading.dataset.size);
    if (shortfall) checked.note('data.source', shortfall);
  }
  if (!successors || !isUsable('successors')) return;
  let coming = era;
  for (const from of epochsWith(successors, 'manifest').filter((each) => each > era.chain.epoch)) {
    const file = join(successors, `${from}.manifest.json`);
    if (from < epoch) checked.note('successors', `${file}: epoch ${from} was sealed without it`);
    await checked.at('successors', async () => {
      expectGuarded(file, 'trusted');
      const manifest = manifestIn(file, suite);
      expectCompatibleSuccessor(era.manifest, manifest);
      if (from < epoch || manifest.indexOf(bank) < 0) return;
      coming = {
        manifest,
        chain: { ...era.chain, epoch: from },
        earlier: [...coming.earlier, coming.chain.epoch],
      };
      for (const { id } of manifest.banks)
        if (peers && id !== bank && era.manifest.indexOf(id) < 0 && !Object.hasOwn(peers, id))
          checked.note(`peers.${id}`, `is missing, and needed from epoch ${from}`);
      if (keys?.keystore && ['keys', 'keys.keystore', 'keys.passwordFile'].every(isUsable))
        (await keyring?.shareOf(coming))?.fill(0);
    });
  }
}
