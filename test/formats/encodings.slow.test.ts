import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { PROTOCOL_VERSION } from '../../src/consortium/manifest/protocol-version.js';
import { ROOT } from '../cli/built.js';
import { encodingHashes } from './encodings.js';
import { RELEASES } from './releases.js';

describe('the bytes of every message and stored record', () => {
  const isUnreleased =
    /^## (.*)/m.exec(readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8'))![1] === 'Unreleased';
  const hashes = encodingHashes();
  const recorded = RELEASES.map(({ folder }) =>
    readFileSync(join(folder, 'encodings.txt'), 'utf8').split('\n'),
  );

  it.each([...hashes])('are those that each release recorded for %s', (version, lines) => {
    const ofVersion = recorded
      .map((all) => all.filter((line) => line.startsWith(`${version} `)))
      .filter((each) => each.length > 0);
    // A new version may change until it is released, and the check before a release refuses such a changelog.
    if (!isUnreleased)
      expect(ofVersion, 'a new version needs a new release: see "Release" in CONTRIBUTING.md').not.toEqual(
        [],
      );
    for (const each of ofVersion) expect(lines, 'a change needs a new version').toEqual(each);
  });

  it('are hashed for the protocol that runs, so that it is compared once a release has recorded it', () => {
    expect(hashes.get(`protocol ${PROTOCOL_VERSION}`)!.length).toBeGreaterThan(0);
  });
});

/** The codecs that are decoded but have no hash, because no seeded bytes pass their checks. Each release's manifests hold them. */
const IN_EVERY_MANIFEST = [
  'src/consortium/manifest/manifest.ts bodyCodec',
  'src/data/schema/schema.ts optionalSchemaCodec',
  'src/data/schema/schema.ts schemaCodec',
];

/** This codec is the first member of `resultListCodec`, whose hash covers it. */
const IN_THE_RESULT_LIST = 'src/protocol/model/outcome/result.ts rowsCodec';

/** Returns the file that declares a name that another file uses, with the name that it has there. */
function declarationOf(file: string, source: string, name: string): string {
  const imported = new RegExp(
    `^import {[^}]*?(?:(\\w+) as )?\\b${name}\\b(?! as)[^}]*} from '(.*)\\.js'`,
    'm',
  ).exec(source);
  return imported ? `${resolve(dirname(file), imported[2]!)}.ts ${imported[1] ?? name}` : `${file} ${name}`;
}

it('every named codec that src decodes has a hash', () => {
  const namesIn = (file: string, pattern: RegExp): string[] => {
    const source = readFileSync(file, 'utf8');
    return [...source.matchAll(pattern)].map(([, name]) => declarationOf(file, source, name!));
  };
  const hashed = new Set([
    ...namesIn(join(import.meta.dirname, 'codecs.ts'), /: (\w+Codec)\b/g),
    ...IN_EVERY_MANIFEST.map((each) => resolve(ROOT, each)),
    resolve(ROOT, IN_THE_RESULT_LIST),
  ]);
  const decoded = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !/^(sim|extensions.\w+.sim|crypto.public)\b/.test(name))
    .flatMap((name) => namesIn(join(ROOT, 'src', name), /\b(?:decode\w*\(|state\.get\(.*, )(\w+Codec)\b/g));
  expect(decoded.length).toBeGreaterThan(60);
  expect(decoded.filter((each) => !hashed.has(each))).toEqual([]);
});
