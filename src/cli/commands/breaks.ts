import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { normaliseText } from '../../data/schema/normalise.js';
import { ownIndex } from '../../node/host/own-keys.js';
import type { UnlockOptions } from '../../node/keys/keystore.js';
import type { SignFunction } from '../../node/ledger/contract.js';
import { EXPORT_FORMATS, exportBreaks, promiseText, sideTexts } from '../../node/ledger/export.js';
import { readJsonAs } from '../../node/ledger/files.js';
import { actionText } from '../../node/ledger/journal.js';
import type { BreakRow, Ledger } from '../../node/ledger/ledger.js';
import { checkOprfElements, withOprfElement } from '../../node/ledger/oprf-elements.js';
import { overrideSetDocument, overrideSetSummary, overrideText } from '../../node/ledger/override-sets.js';
import { loadPersonKey, publicKeyHex } from '../../node/ledger/person-keys.js';
import { type JournalAction, ledgerError, peopleShape, signedShape } from '../../node/ledger/statements.js';
import { keystoreFile, readConfig } from '../../node/service/config.js';
import {
  genesisConfiguration,
  latestConfiguration,
  readManifestFile,
} from '../../node/service/reconfiguration.js';
import { ledgerOf } from '../../node/service/result-writer.js';
import {
  nextOverrideSet,
  type OverrideSet,
  type OverrideSetChange,
  overrideSetChange,
  requiredOverrideSigners,
  signOverrideSet,
} from '../../protocol/config/register.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { jsonText } from '../../report/artifacts.js';
import { failureLine } from '../../report/terminal/failure.js';
import { paintFor } from '../../report/terminal/paint.js';
import { printable } from '../../report/terminal/printable.js';
import { drawTable } from '../../report/terminal/table.js';
import { usageError } from '../../system/errors.js';
import { expectPermissions, readJson } from '../../system/input.js';
import { replaceFile, SECRET_FILE, writeNewFiles } from '../../system/output.js';
import { maxKdfCostOption, openKeystore } from '../keystore.js';
import { choice, wholeNumber } from '../options.js';
import { withJsonFailure } from '../output.js';

/** `concordat breaks`: the breaks of all epochs in a node's results. The node may run meanwhile. */
export function define(command: Command): void {
  const bare = (name: keyof typeof ACTIONS, args: string, description: string): Command => {
    const subcommand = command
      .command(`${name} ${args}`.trim())
      .description(description)
      .option('--json', 'print JSON');
    return subcommand.action(async () => {
      const flags = subcommand.opts<BreaksFlags>();

      await withJsonFailure(flags.json, () => ACTIONS[name](flags, subcommand.args));
    });
  };
  const add: typeof bare = (...what) =>
    bare(...what).option('--config <file>', 'the node’s configuration', 'node.json');
  const listing: typeof bare = (...what) =>
    add(...what)
      .addOption(
        choice('--status <status>', 'only these', ['open', 'proposed', 'overridden', 'resolved', 'cleared']),
      )
      .option('--owner <name>', 'only those of this person')
      .option('--min-age <epochs>', 'only those so old or older', wholeNumber(1));
  const personal: typeof bare = (...what) =>
    add(...what)
      .requiredOption('--key <file>', 'your own private key')
      .option('--comment <text>', 'kept with your signature; never masked');
  const asBank: typeof bare = (...what) =>
    add(...what)
      .option('--keystore <file>', 'the bank’s, where the node has a signer')
      .option('--password-file <file>', 'its password is in this file')
      .addOption(maxKdfCostOption());
  const edition: typeof bare = (...what) =>
    asBank(...what)
      .requiredOption('--out <file>', 'the next edition; one that is there is added to')
      .option('--within <epochs>', 'it is void unless sealed within so many', wholeNumber(1, 1000), 10);

  listing('list', '', 'List the breaks that are not cleared.');
  add('show', '<id>', 'Show a break: sides, promises, who did what.');
  personal('assign', '<id...>', 'Give breaks an owner.').requiredOption(
    '--to <name>',
    'a person of the policy',
  );
  personal('comment', '<id...>', 'Add a comment.');
  personal('resolve', '<id...>', 'Propose a resolution, or approve another’s.')
    .option('--reason <code>', 'propose, with this code of the schema')
    .option('--approve', 'approve, as the second person');
  personal('reopen', '<id...>', 'Reject a proposal, or undo a resolution.');
  listing('export', '<file>', 'Write the ledger as .csv, .xlsx or .json.');
  asBank('promise', '<id...>', 'Sign that the bank was wrong and will fix it.').requiredOption(
    '--by <epoch>',
    'the epoch by which it is fixed',
    wholeNumber(1),
  );
  edition('override', '<field=value...>', 'Propose to decide an unresolved key.')
    .requiredOption('--reason <code>', 'a code of the schema')
    .option('--verbatim', 'take texts that the schema would normalise')
    .option('--absent', 'decide that the key does not exist');
  edition('reverse', '<number...>', 'Propose to end overrides.');
  asBank('cosign', '<file>', 'Add the bank’s signature to overrides.')
    .option('--reverses <numbers>', 'the overrides that it ends, as 1,4')
    .option('--within <epochs>', 'refuse one that can be sealed later', wholeNumber(1, 1000), 10);
  add('adopt', '<file...>', 'Take in promises, or fully signed overrides.');
  add('verify', '', 'Check all seals and statements, offline.');
  bare('person', '<file>', 'Make a person’s key, and print its public part.');
  asBank('policy', '<file>', 'Sign who may propose and who may approve.');
}

/** The options of all commands; each has those that it declares. */
export interface BreaksFlags
  extends UnlockOptions,
    Readonly<Record<'config' | 'key' | 'to' | 'out', string>>,
    Readonly<Partial<Record<'status' | 'owner' | 'comment' | 'reason' | 'keystore' | 'reverses', string>>>,
    Readonly<Partial<Record<'json' | 'approve' | 'absent' | 'verbatim', boolean>>> {
  readonly minAge?: number;
  readonly by: number;
  readonly within: number;
}
type Action = (flags: BreaksFlags, args: readonly string[]) => Promise<void>;

function tell({ json }: BreaksFlags, value: object, lines: readonly string[]): void {
  process.stdout.write(json ? jsonText(value) : `${lines.map(printable).join('\n')}\n`);
}

async function open(flags: BreaksFlags) {
  process.umask(process.umask(0o027) | 0o027);
  const config = readConfig(flags.config).orThrow();
  const suite = defaultSuite(await loadBls());
  const era = latestConfiguration(
    genesisConfiguration(readManifestFile(config.manifest, suite)),
    config.successors,
    suite,
  );
  const ledger = await ledgerOf(config, era, suite).refresh();
  const { passwordFile, maxKdfCost } = config.keys;
  const opening = { ...(passwordFile && { passwordFile }), ...(maxKdfCost && { maxKdfCost }), ...flags };
  const asBank = <T>(use: (pen: SignFunction, index: number) => T) =>
    withBankKey(ledger, flags.keystore ?? keystoreFile(config, era), opening, use);
  return { ledger, asBank };
}

const chosen = (ledger: Ledger, { status, owner, minAge = 0 }: BreaksFlags): BreakRow[] =>
  ledger
    .breaks()
    .filter(
      (line) =>
        line.status === (status ?? line.status) && line.owner === (owner ?? line.owner) && line.age >= minAge,
    );

const eventLines = (ledger: Ledger) =>
  ledger.overrideEvents().map(({ epoch, text }) => `Overrides in epoch ${epoch}: ${text}`);

const list: Action = async (flags) => {
  const { ledger } = await open(flags);
  const { epoch, unnamed } = ledger;
  const breaks = chosen(ledger, flags).filter(({ status }) => flags.status || status !== 'cleared');
  const names = ['id', 'status', 'key', 'field', 'class', 'age', 'owner'] as const;
  if (!flags.json && breaks.length > 0) {
    const columns = [...names, 'promise'].map((title) => ({
      title,
      align: 'left' as const,
      shrinks: title === 'key',
    }));
    const rows = breaks.map((line) =>
      [...names.map((name) => line[name] ?? ''), line.promises.map(({ verdict }) => verdict)].map((cell) => ({
        text: String(cell),
      })),
    );
    process.stdout.write(
      `${drawTable(columns, rows, process.stdout.columns ?? 160, paintFor(process.stdout, process.env)).join('\n')}\n`,
    );
  }
  tell(flags, { version: 1, epoch, unnamed, breaks, overrides: ledger.overrideEvents() }, [
    epoch < 0
      ? 'No epoch is sealed yet.'
      : `After epoch ${epoch}: ${breaks.length} listed, and ${unnamed} of keys that this bank may not know.`,
    ...eventLines(ledger).slice(-1),
  ]);
};

const show: Action = async (flags, [id]) => {
  const { ledger } = await open(flags);
  const line = ledger.row(id!);
  const acts = ledger.journal.work.get(line.id)?.actions ?? [];
  tell(flags, { ...line, acts }, [
    `${line.key}, ${line.field}: ${line.class}, ${line.status}${line.override ? ` (override ${line.override})` : ''}`,
    `Seen     epochs ${line.first} to ${line.last}, age ${line.age}`,
    ...sideTexts(line).map((text) => `Side     ${text}`),
    ...line.promises.map((each) => `Promise  ${promiseText(each)}`),
    ...acts.map((act) => `Signed   ${actionText(act)}`),
  ]);
};

async function personally(
  flags: BreaksFlags,
  ids: readonly string[],
  type: JournalAction['type'],
  more = {},
): Promise<void> {
  const { ledger } = await open(flags);
  const { by, sign: pen } = loadPersonKey(ledger, flags.key);
  for (const id of ids) ledger.row(id);
  for (const [i, id] of ids.entries())
    try {
      ledger.act({ type, by, break: id, comment: flags.comment ?? '', ...more }, pen);
    } catch (error) {
      if (i === 0) throw error;
      ledgerError(`${id}: ${failureLine(error)}; those before it are signed`);
    }
  const breaks = ids.map((id) => ledger.row(id));
  tell(
    flags,
    { breaks },
    breaks.map(({ id, status }) => `${id} is ${status}; signed by ${by}`),
  );
}

const assign: Action = (flags, ids) => personally(flags, ids, 'assign', { owner: flags.to });
const reopen: Action = (flags, ids) => personally(flags, ids, 'reopen');
const comment: Action = (flags, ids) =>
  flags.comment ? personally(flags, ids, 'comment') : usageError('--comment is needed');
const resolve: Action = (flags, ids) => {
  if (!flags.approve === !flags.reason) usageError('give either --reason, to propose, or --approve');
  return personally(flags, ids, flags.approve ? 'approve' : 'propose', { reason: flags.reason });
};

const write: Action = async (flags, [file]) => {
  const format =
    EXPORT_FORMATS.find((each) => file!.endsWith(`.${each}`)) ??
    usageError('the file must end in .csv, .xlsx or .json');
  const lines = chosen((await open(flags)).ledger, flags);
  replaceFile(file!, await exportBreaks(lines, format));
  tell(flags, { file, breaks: lines.length }, [`${file}: ${lines.length} written`]);
};

const promise: Action = async (flags, ids) => {
  const { ledger, asBank } = await open(flags);
  for (const id of ids) ledger.row(id);
  const files = await asBank((pen) => ids.map((id) => ledger.promise(id, flags.by, pen)));
  tell(flags, { files }, [...files, 'Send that to the other banks, for `concordat breaks adopt`.']);
};

async function signEdition(
  flags: BreaksFlags,
  file: string,
  make: (ledger: Ledger, last: OverrideSet | null) => OverrideSet,
): Promise<void> {
  const { ledger, asBank } = await open(flags);
  const { manifest, overrideSets: registers } = ledger;
  const last = registers.last();
  const unsigned = make(ledger, last);
  for (const number of checkOprfElements(ledger, overrideSetChange(last, unsigned).add))
    process.stderr.write(
      `concordat: override ${number}: this bank's last breaks do not name its key, so its witness is not checked\n`,
    );
  if (unsigned.version.until <= ledger.epoch)
    ledgerError(`the edition had to be sealed by epoch ${unsigned.version.until}`);
  const register = await asBank((pen, index) => signOverrideSet(manifest, last, unsigned, index, pen));
  replaceFile(file, jsonText(overrideSetDocument(manifest, register)));
  const complete = registers.offer(register);
  const summary = overrideSetSummary(manifest, register);
  const reversed = last?.version.active.filter((number) => !register.version.active.includes(number)) ?? [];
  tell(flags, { file, complete, ...summary, reversed }, [
    `Edition ${summary.edition}, to be sealed by epoch ${summary.until}: ${summary.signers.length} of ${requiredOverrideSigners(manifest)} signatures`,
    ...summary.overrides.map((each) => `  ${overrideText(each)}`),
    ...reversed.map((number) => `  ${number}: reversed`),
    `Send ${file} to ${complete ? 'all banks, for `concordat breaks adopt`' : 'another bank, for `concordat breaks cosign`'}.`,
  ]);
}

/** The next edition with this change, and those that `--out` has already. */
const proposeEdition = (
  flags: BreaksFlags,
  change: (ledger: Ledger) => Pick<OverrideSetChange, 'add' | 'reverse'>,
) =>
  signEdition(flags, flags.out, (ledger, last) => {
    const { add = [], reverse = [] } = change(ledger);
    const begun = existsSync(flags.out) ? ledger.overrideSets.read(flags.out) : null;
    if (begun && begun.version.number !== (last?.version.number ?? 0) + 1)
      usageError(`${flags.out} has another edition than the next`);
    if (
      begun &&
      !begun.version.signatures.some(({ bank }) => bank === ledger.manifest.indexOf(ledger.options.bank))
    )
      ledgerError(`${flags.out} has changes that this bank has not signed`);
    const earlier = begun ? overrideSetChange(last, begun) : { add: [], reverse: [] };
    return nextOverrideSet(ledger.manifest, last, {
      add: [...earlier.add, ...add],
      reverse: [...earlier.reverse, ...reverse],
      until: ledger.epoch + flags.within,
      salt: new Uint8Array(randomBytes(32)),
    });
  });

const override: Action = (flags, pairs) =>
  proposeEdition(flags, (ledger) => {
    const { schema } = ledger.manifest;
    const cells = schema.fields.map(
      ({ name }) => pairs.find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1) ?? null,
    );
    if (cells.filter((cell) => cell !== null).length !== pairs.length)
      usageError('each argument is FIELD=VALUE, for a field of the schema, once');
    if (flags.absent && pairs.length > schema.key.length) usageError('--absent takes the key alone');
    for (const [f, { type, name, normalise }] of schema.fields.entries()) {
      const cell = cells[f];
      if (type === 'string' && cell && !flags.verbatim && normaliseText(normalise, cell) !== cell)
        usageError(`${name} is not written as the schema normalises it; --verbatim if results have it so`);
    }
    return { add: [withOprfElement(ledger, { cells, exists: !flags.absent, reason: flags.reason! })] };
  });
const reverse: Action = (flags, numbers) => proposeEdition(flags, () => ({ reverse: numbers.map(Number) }));
const cosign: Action = (flags, [file]) =>
  signEdition(flags, file!, ({ overrideSets: registers, epoch }, last) => {
    const register = registers.read(file!);
    // In the file a reversal is only something that is not there, and this signature may be the last that is needed.
    const reversed = overrideSetChange(last, register).reverse.join();
    if (reversed !== (flags.reverses ?? ''))
      ledgerError(
        reversed
          ? `the edition ends overrides that stand: --reverses ${reversed} agrees to that`
          : 'the edition reverses nothing',
      );
    const { until } = register.version;
    if (until > epoch + flags.within)
      ledgerError(
        `the edition could be held back until epoch ${until}, which is not --within ${flags.within}`,
      );
    return register;
  });

const adopt: Action = async (flags, files) => {
  const { ledger } = await open(flags);
  const { overrideSets: registers, manifest } = ledger;
  for (const file of files)
    if ((readJson(file) as { format?: unknown } | null)?.format === undefined)
      ledger.adopt(readJsonAs(signedShape, file));
    else if (!registers.offer(registers.read(file)))
      ledgerError(`${file}: ${requiredOverrideSigners(manifest)} banks must sign it`);
  tell(
    flags,
    { files },
    files.map((file) => `${file} verifies, and is kept`),
  );
};

const verify: Action = async (flags) => {
  const { ledger } = await open(flags);
  if (ledger.epoch < 0) usageError(`${ledger.options.results} has no epoch`);
  const found = ledger.verify();
  tell(flags, { valid: true, ...found }, [
    `${found.seals} seals, ${found.statements} statements and ${found.promises.length} promises verify; ${found.missing} epochs are not here.`,
    ...(found.dryRun ? ['This is a rehearsal: it proves nothing to others.'] : []),
    ...(found.withoutOverrideSet.length > 0
      ? [
          `NOT checked: the overrides of epochs ${found.withoutOverrideSet.join(', ')}, which have no overrides.json.`,
        ]
      : []),
    `Head of the journal: ${found.head ?? 'none'}`,
    ...found.promises.map((each) => `Promise of ${promiseText(each)}`),
    ...eventLines(ledger),
  ]);
};

const person: Action = async (flags, [path]) => {
  const { privateKey } = generateKeyPairSync('ed25519');
  writeNewFiles([
    { path: path!, text: String(privateKey.export({ type: 'pkcs8', format: 'pem' })), mode: SECRET_FILE },
  ]);
  tell(flags, { key: publicKeyHex(privateKey) }, [publicKeyHex(privateKey)]);
};

const policy: Action = async (flags, [file]) => {
  const people = readJsonAs(peopleShape, file!);
  const { ledger, asBank } = await open(flags);
  await asBank((pen) => ledger.act({ type: 'policy', people }, pen));
  tell(
    flags,
    { people },
    people.map(({ name, may }) => `${name} may ${['assign', 'comment', ...may].join(', ')}`),
  );
};

const ACTIONS = {
  list,
  show,
  assign,
  comment,
  resolve,
  reopen,
  export: write,
  promise,
  override,
  reverse,
  cosign,
  adopt,
  verify,
  person,
  policy,
};

/** Lends the bank's identity key, and erases it. @throws `INPUT_UNREADABLE`, `NODE_KEYS_MISMATCH` */
export async function withBankKey<T>(
  ledger: Ledger,
  keystore: string | undefined,
  flags: UnlockOptions,
  use: (pen: SignFunction, index: number) => T,
): Promise<T> {
  if (!keystore) usageError('the node has a signer, which signs nothing of the ledger: give --keystore');
  const { suite, bank } = ledger.options;
  expectPermissions(keystore, 'secret');
  const secrets = await openKeystore(keystore, flags, suite.bls);
  try {
    const index = ownIndex(ledger.manifest, bank, secrets, suite);
    return use((message) => secrets.use('identity', (key) => suite.identity.sign(key, message)), index);
  } finally {
    secrets.erase();
  }
}
