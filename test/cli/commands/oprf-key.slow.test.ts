import { chmodSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { openKeystore } from '../../../src/cli/keystore.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { eraseShare, readShare, shareFile, writeShare } from '../../../src/node/oprf/share-file.js';
import { readManifestFile } from '../../../src/node/service/reconfiguration.js';
import { alterShare, signDealing } from '../../formats/forgeries.js';
import { textOf } from '../../package/documents.js';
import { expectMode, LACKS_MODES } from '../../platform.js';
import { concordat, refusal } from '../built.js';
import { fingerprintOptions } from '../fingerprints.js';
import { Folder } from '../folder.js';
import { banks, password, schema } from './setup-fixture.js';

const suite = defaultSuite(await loadBls());
const guide = textOf('docs/guides/privacy.md#operate-under-the-private-profile');
/** The steps of `concordat keygen --help`, under the private profile. */
const SETUP = [
  'keygen --id $BANK --profile private',
  'manifest --schema schema.json --profile private *.pub.json',
  'reveal --keystore $BANK.keystore.json manifest.proposal.json',
  'sign --keystore $BANK.keystore.json manifest.proposal.json *.reveal.json',
  'manifest --out manifest.json manifest.proposal.json *.reveal.json *.signature.json',
];
const VERIFY = guide.match(/(?<=^concordat )verify .*/gm)!;
const created = new Folder();
const folders = [created];
let folder = created;
let revealed: Folder;
let shown = '';

function copyOf(source: Folder): Folder {
  folders.push(source.copy());
  return folders.at(-1)!;
}
const named = (ending: string, at = '.') =>
  readdirSync(folder.at(at)).filter((name) => name.endsWith(ending));

function run(line: string | undefined, bank = 'bank-a') {
  const words = line!
    .replaceAll('$BANK', bank)
    .replace('keygen --id', 'keygen --kdf-cost 10 --id')
    .split(' ');
  if (words[0] === 'reveal') words.push(...fingerprintOptions(folder.path, named('.pub.json')));
  return concordat(folder.path, ...words.flatMap((word) => (word[0] === '*' ? named(word.slice(1)) : word)));
}

/** Runs a command at each of these banks, and returns the last bank's output on one line. */
async function all(line: string | undefined, among = banks): Promise<string> {
  let told = '';
  for (const bank of /^manifest/.test(line!) ? among.slice(0, 1) : among) {
    const { code, stdout, stderr } = await run(line, bank);
    expect(code, `${line}: ${stderr}`).toBe(0);
    told = stdout;
  }
  return told.replaceAll(/\s+/g, ' ');
}

const secretsOf = (bank: string) => openKeystore(folder.at(`${bank}.keystore.json`), { password }, suite.bls);
const manifestAt = () => readManifestFile(folder.at('manifest.json'), suite);

function moveAway(): void {
  for (const kind of ['pub', 'reveal', 'signature'])
    for (const name of named(`.${kind}.json`)) rmSync(folder.at(name));
}

beforeAll(async () => {
  vi.stubEnv('CONCORDAT_PASSWORD', password);
  folder.write('schema.json', schema);
  for (const line of SETUP.slice(0, 3)) shown = await all(line);
  revealed = copyOf(folder);
  for (const line of SETUP.slice(3)) await all(line);
}, 240_000);
beforeEach(() => {
  folder = copyOf(created);
});
afterAll(() => {
  for (const each of folders) each.remove();
  vi.unstubAllEnvs();
});

describe('the setup step by step', () => {
  it('tells a bank how many guesses Byzantine banks can test before it signs', () =>
    expect(shown).toContain('1 Byzantine bank can test 51,000 guesses in 30 days'));

  it('stores each bank’s share encrypted and for its owner only, and allows signing again', async () => {
    const [manifest, own, other] = [manifestAt(), await secretsOf('bank-a'), await secretsOf('bank-b')];
    const [shares, terms] = [folder.at('shares'), manifest.oprf!];
    const read = (secrets = own) => readShare(shares, manifest, 'bank-a', secrets);
    const file = shareFile(shares, terms, 'bank-a');
    await all(SETUP[3], ['bank-a']);
    expect(named('', 'shares')).toHaveLength(4);
    expect(readFileSync(file, 'utf8')).not.toContain(toHex(read()));
    expect(() => read(other)).toThrow('another keystore');
    if (!LACKS_MODES) {
      expectMode(shareFile(created.at('shares'), terms, 'bank-a'), 0o600);
      chmodSync(file, 0o644);
      expect(read).toThrow('others have access');
    }
    rmSync(file);
    writeShare(shares, terms, 'bank-a', readShare(shares, manifest, 'bank-b', other), own);
    expect(read).toThrow('not the share of bank-a');
  });

  it.each([
    ['manifest --schema schema.json --profile shared *.pub.json', 'bank-d made keys for private'],
    [
      'manifest --schema schema.json --profile shared --oprf-allowances bank-a=5 *.pub.json',
      'require the private profile',
    ],
    ['manifest --oprf-allowances bank-a=5 manifest.proposal.json', 'fixed in the proposal'],
    [SETUP[2], 'signed already'],
  ])('refuses %s', async (line, reason) => expect(refusal(await run(line), 2)).toContain(reason));

  it('opens no statistics unless asked, and then warns whoever reveals or signs', async () => {
    expect(manifestAt().parameters.statistics).toBe('none');
    moveAway();
    folder.write('schema.json', { ...schema, fields: { ...schema.fields, sum: { type: 'integer' } } });
    await all('keygen --keystore $BANK.keystore.json');
    expect(await all(SETUP[1])).toContain('Totals no statistics are opened');
    const warning = 'A series of totals reveals a single changed balance exactly';
    expect(await all(`${SETUP[1]} --statistics on`)).toContain(warning);
    expect(await all(`${SETUP[2]} --json`)).toContain(warning);
    expect(await run(`${SETUP[3]} --json`)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(warning),
    });
  });

  it('refuses hash partitions as bad usage, before a proposal is written', async () => {
    folder = copyOf(revealed);
    folder.write('schema.json', { ...schema, partition: { index: 0, count: 8, bounds: [] } });
    rmSync(folder.at('manifest.proposal.json'));
    expect(await run(SETUP[1])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('the private profile cannot have hash partitions'),
    });
    expect(() => folder.json('manifest.proposal.json')).toThrow('ENOENT');
  });

  it('tells how many guesses Byzantine banks can test in all partitions, which have one key', async () => {
    folder = copyOf(revealed);
    folder.write('schema.json', { ...schema, partition: { index: 0, count: 8, bounds: [...'1234567'] } });
    rmSync(folder.at('manifest.proposal.json'));
    expect(await all(SETUP[1])).toContain('1 Byzantine bank can test 408,000 guesses in 30 days');
  });

  it('gets no second dealing after the last bank has changed its offer', async () => {
    folder = copyOf(revealed);
    for (const name of ['bank-a.reveal', 'bank-d.pub', 'manifest.proposal'])
      rmSync(folder.at(`${name}.json`));
    await all('keygen --keystore $BANK.keystore.json', ['bank-d']);
    await all(SETUP[1]);
    expect(refusal(await run(SETUP[2]), 2)).toContain('has dealt for other');
    expect(named('bank-a.reveal.json')).toEqual([]);
  });

  it('stops with evidence at a signed invalid dealing, and without evidence at a damaged one', async () => {
    folder = copyOf(revealed);
    const [reveal, complaint] = ['bank-d.reveal.json', 'against-bank-d.complaint.json'];
    const altered = alterShare(folder.json(reveal).dealing!, 0);
    folder.alter(reveal, { dealing: altered });
    expect(refusal(await run(SETUP[3]), 1)).toContain('no dealing that bank-d signed');
    expect(named('complaint.json')).toEqual([]);

    const { identity } = await secretsOf('bank-d');
    const dealing = signDealing(altered, folder.at('manifest.proposal.json'), { index: 3, identity }, suite);
    folder.alter(reveal, { dealing });
    expect(refusal(await run(SETUP[3]), 1)).toContain(complaint);
    expect([...named('signature.json'), ...named('share.json', 'shares')]).toEqual([]);
    expect(await all(VERIFY[0], ['auditor'])).toContain('bank-d dealt a share that does not fit');
    const verifyWith = (file: string) => VERIFY[0]!.replace('manifest.proposal.json', file);
    await all(verifyWith('bank-d.pub.json'), ['auditor']);
    expect(refusal(await run(verifyWith('bank-c.pub.json')), 1)).toContain('proves no fault');
    expect(refusal(await run(VERIFY[0]!.replace('--complaint ', '')), 2)).toContain('not a seal');
  });
});

describe('a successor', { timeout: 240_000 }, () => {
  it('in force erases old and abandoned shares, and keeps current and future ones', async () => {
    const [old, shares, secrets] = [manifestAt().oprf!, folder.at('shares'), await secretsOf('bank-a')];
    const signed = (before: typeof old, mark: number) => {
      const terms = { ...old, commitments: [Uint8Array.of(mark)] };
      writeShare(shares, terms, 'bank-a', new Uint8Array(32), secrets, before);
      return terms;
    };
    const next = signed(old, 1);
    const files = [old, signed(old, 2), next, signed(next, 3)].map((terms) =>
      shareFile(shares, terms, 'bank-a'),
    );
    eraseShare(shares, old, 'bank-a', old);
    expect(files.every(existsSync)).toBe(true);
    eraseShare(shares, old, 'bank-a', next);
    expect(files.map(existsSync)).toEqual([false, false, true, true]);
    expect(existsSync(shareFile(shares, old, 'bank-b'))).toBe(true);
  });
});
