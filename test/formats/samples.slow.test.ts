// Opens the archives that samples.ts has recorded.

import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { unzipSync } from 'fflate';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { DOCUMENT_VERSIONS } from '../../src/crypto/encoding/versions.js';
import { readCeremonyState } from '../../src/extensions/zk/ceremony/folder.js';
import { readSetupFile } from '../../src/node/setup/bank-files.js';
import { readInvitation } from '../../src/node/setup/invitation.js';
import { readLostLogs } from '../../src/node/storage/lost-logs.js';
import { build, concordat, ROOT } from '../cli/built.js';
import { fingerprintsIn } from '../cli/fingerprints.js';
import { Folder } from '../cli/folder.js';
import { hasSoftHsm, MODULE } from '../host/pkcs11/softhsm.js';
import { SetupSteps } from '../node/setup/setup-steps.js';
import { textOf } from '../package/documents.js';
import { PAIR, PASSWORD, TOKEN_PIN, unpackFolders } from './banks.js';
import { filesOf, RELEASES } from './releases.js';
import { appendNote, ENGINES } from './replicas.js';

// The candidates of 1.0.0 have no such archives.
const WITH_SAMPLES = RELEASES.filter(({ version }) => !version.startsWith('1.0.0-'));

beforeAll(() => build());

const isUnreleased = textOf('CHANGELOG.md').includes('\n## Unreleased\n');

it.skipIf(isUnreleased)('the newest release has a sample of every kind of document', () => {
  const texts = filesOf(RELEASES.at(-1)!.folder).flatMap((file) => {
    const bytes = readFileSync(file);
    const members = file.endsWith('.zip') ? Object.values(unzipSync(bytes)) : [bytes];
    return members.map((member) => Buffer.from(member).toString());
  });
  const isMissing = (format: string) => !texts.some((text) => text.includes(`"${format}"`));
  expect(Object.keys(DOCUMENT_VERSIONS).filter(isMissing)).toEqual([]);
});

describe.each(WITH_SAMPLES)('release $version', ({ folder: release }) => {
  /** Unpacks an archive into a new folder. `run` requires that a command succeeds there, and returns its JSON. */
  function unpack(archive: string, subfolder = '.') {
    const folder = new Folder();
    vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
    onTestFinished(() => {
      vi.unstubAllEnvs();
      folder.remove();
    });
    unpackFolders(readFileSync(join(release, archive)), folder.path);
    async function run(line: string) {
      const { code, stdout, stderr } = await concordat(folder.at(subfolder), ...line.split(' '), '--json');
      expect(code, stderr).toBe(0);
      return JSON.parse(stdout);
    }
    return { folder, run };
  }

  it('has evidence that verifies', async () => {
    const { folder, run } = unpack('evidence.zip');
    const [file] = filesOf(folder.at('accuser/results'));
    const verified = await run(
      `verify --manifest accuser/manifest.json --evidence ${relative(folder.path, file!)}`,
    );
    expect(verified).toMatchObject({ valid: true, accused: 'a', kind: 'two-proposals' });
  });

  it('has a partitioned bank that exports the same table and breaks, and keeps its pruned seals', async () => {
    const { folder, run } = unpack('partitions.zip');
    await run('export --config north/partitions.json --epoch 2 --out again');
    for (const file of ['seal.json', 'reconciled.csv', 'breaks.csv']) {
      expect(folder.text(`again/${file}`)).toBe(folder.text(`exported/${file}`));
    }
    expect(folder.text('again/reconciled.csv')).toContain('1,12.50');

    const manifest = '--manifest north/partitions/0/manifest.json';
    await run(`verify --partitions ${manifest} exported/seal.json --result exported/reconciled.csv`);
    await run(`verify ${manifest} north/partitions/0/results/seals/000000/seal.json`);
    await run(`verify ${manifest} --history north/partitions/0/results`);
  });

  it('has a setup that can be finished, and a ceremony whose transcript is signed', async () => {
    const { folder, run } = unpack('setup.zip', 'steps');
    const { proposal } = readSetupFile(folder.at('steps/manifest.proposal.json'), 'proposal');
    const { protocol, parameters } = proposal;
    folder.write('steps/consortium.json', {
      schema: 'schema.json',
      profile: 'shared',
      banks: { north: 'north:7400', south: 'south:7400' },
      fingerprints: fingerprintsIn(folder.at('steps'), PAIR),
      protocol,
      statistics: parameters.statistics,
    });
    await new SetupSteps(folder.at('steps'), PASSWORD).sign('south');
    await run('node init consortium.json --bank north --out . --exchange .');
    const { consortiumId } = folder.json('steps/south.signature.json');
    expect(folder.json('steps/manifest.json').consortiumId).toBe(consortiumId);

    const { head, open } = readCeremonyState(folder.at('steps/ceremony'));
    expect([toHex(head), open]).toEqual([folder.json('steps/verified.json').head, null]);
  });

  it('has a ceremony whose contributions and key verify', { tags: 'long', timeout: 300_000 }, async () => {
    const { folder, run } = unpack('setup.zip', 'steps');
    const verified = await run('ceremony verify ceremony north.pub.json south.pub.json');
    expect(verified).toMatchObject(folder.json('steps/verified.json'));
  });

  it('has a recovery that can be finished, an invitation, and a record of lost logs', async () => {
    const { folder, run } = unpack('recovery.zip');
    const consortiumId = folder.json('north/manifest.json').consortiumId!;
    const ids = { consortiumId, genesisId: consortiumId };
    const suite = await loadSuite();
    expect(() => readInvitation(folder.at('invited/add-third/invitation.json'), suite, ids)).not.toThrow();
    expect(readLostLogs(folder.at('restored/state'))).toEqual([0, 'decisions', 'replica']);

    // South finishes with the confirmation that north has stored.
    for (const bank of ['south', 'north']) {
      await run(`node recover --config ${bank}/node.json --confirm ${folder.text('exchange/code.txt')}`);
      expect(folder.json(`${bank}/successors/2.succession.json`).version).toBe(2);
    }
  });

  it.each(ENGINES)('has replicas of the engine %s that go on from their state', async (engine) => {
    const { folder } = unpack('replicas.zip');
    const outcome = await appendNote(folder.path, engine, 'existing', 8);
    expect(outcome).toEqual({ type: 'done', value: Uint8Array.of(7, 8) });
  });

  // SoftHSM reads its configuration once in a process, so the command runs in a new one.
  it.skipIf(!hasSoftHsm)('has a token keystore that opens with its token', () => {
    const { folder } = unpack('token.zip');
    folder.alter('hsm/north.keystore.json', { module: MODULE });
    const SOFTHSM2_CONF = folder.write('softhsm.conf', `directories.tokendir = ${folder.at('hsm/tokens')}\n`);
    const env = { ...process.env, SOFTHSM2_CONF, CONCORDAT_PIN: TOKEN_PIN };
    const { identity } = folder.json('hsm/north.pub.json');
    rmSync(folder.at('hsm/north.pub.json'));

    const args = 'keygen --id north --profile shared --keystore hsm/north.keystore.json'.split(' ');
    execFileSync(process.execPath, [join(ROOT, 'dist/cli/main.js'), ...args], { cwd: folder.path, env });
    expect(folder.json('hsm/north.pub.json').identity).toBe(identity);
  });
});
