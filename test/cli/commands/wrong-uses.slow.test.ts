import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../built.js';

const FIELDS = {
  id: { type: 'integer' },
  day: { type: 'date', formats: ['M/d/yyyy', 'd/M/yyyy'] },
  sum: { type: 'decimal', scale: 2 },
};
const SCHEMA = { name: 's', version: 1, absence: 'abstain', key: ['id'], fields: FIELDS };
const schemaWith = (changes: object): string => JSON.stringify({ ...SCHEMA, ...changes });
const sumWith = (changes: object): string =>
  schemaWith({ fields: { ...FIELDS, sum: { ...FIELDS.sum, ...changes } } });
const GOOD = 'id,day,sum\n1,2024-12-31,1.00\n';

/** The folder in which they are tried; nothing may come to it. */
const FILES: Readonly<Record<string, string | Uint8Array>> = {
  'a.csv': GOOD,
  'b.csv': GOOD,
  'c.csv': GOOD,
  'd.csv': GOOD,
  's.json': schemaWith({}),
  'vote.json': schemaWith({ absence: 'vote' }),
  'cut.json': '{ "name": "s",',
  'latin.json': Uint8Array.of(0x22, 0xe9, 0x22),
  'list.json': '[]',
  'unknown-member.json': schemaWith({ colour: 'red' }),
  'no-key.json': schemaWith({ key: ['nr'] }),
  'optional-key.json': schemaWith({ fields: { ...FIELDS, id: { type: 'integer', optional: true } } }),
  'type.json': schemaWith({ fields: { ...FIELDS, sum: { type: 'money' } } }),
  'scale.json': sumWith({ scale: 99 }),
  'step.json': sumWith({ normalise: ['shout'] }),
  'format.json': schemaWith({ fields: { ...FIELDS, day: { type: 'date', formats: ['yyyy-dd-MM'] } } }),
  'function.json': sumWith({ resolve: { function: 'mine' } }),
  'authority.json': sumWith({ resolve: { authority: ['a', 'z'] } }),
  'dialect-of-nobody.json': schemaWith({ dialects: { z: {} } }),
  'dialect-member.json': schemaWith({ dialects: { a: { delimeter: ';' } } }),
  'dialect-value.json': schemaWith({ dialects: { a: { decimal: ';' } } }),
  'dialect-field.json': schemaWith({ dialects: { a: { normalise: { amount: [] } } } }),
  'empty.csv': '',
  'above.csv': `2,2024-12-31,2.00\n${GOOD}`,
  'two-delimiters.csv': 'a;b|c\nx;y|z\n',
  'no-header.csv': '1,2024-12-31,1.00\n',
  'fixed.csv': 'id  day         sum\n1   2024-12-31  1.00\n',
  'short.csv': 'id,day\n1,2024-12-31\n',
  'twice.csv': 'id,day,sum,ID\n1,2024-12-31,1.00,1\n',
  'utf16.csv': Uint8Array.of(0x69, 0, 0x64, 0),
  'stray.csv': Uint8Array.of(...[...'id,day,sum\n'].map((c) => c.charCodeAt(0)), 0xc3, 0xa9, 0xe9, 0x0a),
  'sheet.csv': 'PK\u0003\u0004',
  'page.csv': '<!DOCTYPE html><title>Log in</title>',
  'open-quote.csv': `${GOOD}2,"2024-12-31,1.00\n`,
  'two-days.csv': 'id,day,sum\n1,11/12/2024,1.00\n',
  'comma.csv': 'id,day,sum\n1,2024-12-31,"1,5"\n',
  'rounding.csv': 'id,day,sum\n1,2024-12-31,1.005\n',
  'escape.csv': 'id,day,sum\n1,2024-12-31,\u001b[2J\n',
  'doubled.csv': `${GOOD}1,2024-12-30,1.00\n`,
  'no-seal.json': '{}',
  'out-file': 'mine',
};

const reconcile = (...args: string[]): string[] => ['reconcile', '--schema', 's.json', ...args];
const simulate = (...args: string[]): string[] => ['simulate', ...args];
/** A run of three good files and another. */
const withFile = (file: string): string[] => reconcile('a.csv', 'b.csv', 'c.csv', file);
const withSchema = (schema: string): string[] => [
  'reconcile',
  '--schema',
  schema,
  'a.csv',
  'b.csv',
  'c.csv',
  'd.csv',
];

const JOIN = `node join --bank a --consortium-id ${'0'.repeat(64)} --genesis-id ${'0'.repeat(64)}`.split(' ');

/** Arguments, and what the one line on stderr must say of them. */
const WRONG: readonly (readonly [string[], string])[] = [
  [['recon'], "unknown command 'recon'; see `concordat --help`"],
  [['simulat'], 'Did you mean simulate?'],
  [['constructor'], "unknown command 'constructor'"],
  [['--frobnicate'], "unknown option '--frobnicate'"],
  [['help', 'recon'], 'there is no help on "recon"'],
  [simulate('--quota', '1'), "unknown option '--quota'"],
  [simulate('--frobnicate'), "unknown option '--frobnicate'; see `concordat simulate --help`"],
  [simulate('extra'), 'too many arguments'],
  [simulate('--banks'), 'argument missing'],
  [simulate('--banks', '0'), 'a whole number from 1 to 256'],
  [simulate('--banks', '257'), 'a whole number from 1 to 256'],
  [simulate('--banks', '-7'), 'a whole number from 1 to 256'],
  [simulate('--banks', 'seven'), 'a whole number from 1 to 256'],
  [simulate('--banks', '7.5'), 'a whole number from 1 to 256'],
  [simulate('--banks', '0x7'), 'a whole number from 1 to 256'],
  [simulate('--faults', '-1'), 'a whole number of at least 0'],
  [simulate('--faults', '1e1'), 'a whole number of at least 0'],
  [simulate('--banks', '7', '--faults', '3'), '3'],
  [simulate('--actual-faults', '-2'), 'a whole number of at least 0'],
  [simulate('--actual-faults', '1'), '--actual-faults'],
  [simulate('--actual-faults', '8', '--adversary', 'falsify'), '--actual-faults'],
  [simulate('--records', '0'), 'a whole number of at least 1'],
  [simulate('--records', '99999999999'), '--records'],
  [simulate('--epochs', '0'), 'a whole number of at least 1'],
  [simulate('--seed', '-1'), 'a whole number of at least 0'],
  [simulate('--seed', ''), 'a whole number of at least 0'],
  [simulate('--seed', '99999999999999999999'), 'a whole number of at least 0'],
  [simulate('--divergence', '1.5'), 'a number from 0 to 1'],
  [simulate('--divergence', 'NaN'), 'a number from 0 to 1'],
  [simulate('--divergence', '1%'), 'a number from 0 to 1'],
  [simulate('--disputed', '2'), 'a number from 0 to 1'],
  [simulate('--noise', '-0.1'), 'a number from 0 to 1'],
  [simulate('--latency', '-5'), 'a whole number from 0'],
  [simulate('--latency', '60001'), 'a whole number from 0 to 60000'],
  [simulate('--disclosure-rate-limit', '4294967296'), 'a whole number from 0'],
  [simulate('--network', 'pigeon'), 'synchronous, wan, lossy, partition'],
  [simulate('--protocol', 'raft'), 'concordat, naive'],
  [simulate('--protocol', 'naive', '--breaks', 'x.csv'), '--breaks: naive broadcast reports no breaks'],
  [simulate('--statistics', 'some'), 'none, on'],
  [simulate('--adversary', 'gremlin'), '--list-adversaries'],
  [simulate('--adversary', 'falsify,,silent'), 'A name is empty'],
  [simulate('--adversary', '__proto__'), 'no adversary is called "__proto__"'],
  [simulate('--report', 'absent/report.html'), 'its directory does not exist'],
  [simulate('--report', 'folder'), 'folder: it is a directory'],
  [simulate('--report', '/dev/null'), 'it is not a regular file, and is not replaced'],
  [simulate('--report', 'x', '--breaks', './x'), '--report and --breaks name the same file'],
  [simulate('--json', '--banks', '0'), 'a whole number from 1 to 256'],
  [['reconcile'], 'missing required argument'],
  [['reconcile', 'a.csv'], 'give either --key'],
  [reconcile(), "missing required argument 'bank.csv'"],
  [reconcile('a.csv', 'b.csv', 'c.csv', 'd.csv', '--frobnicate'), "unknown option '--frobnicate'"],
  [reconcile('--faults', '1', 'a.csv', 'b.csv', 'c.csv'), '3F + 1 files, here 4'],
  [reconcile('a.csv', 'folder/../a.csv'), 'and a.csv are one file'],
  [reconcile('a.csv', 'a.csv'), 'and a.csv are one file'],
  [withFile('link.csv'), 'link.csv and c.csv are one file: each bank needs its own'],
  [reconcile(`${'x'.repeat(65)}.csv`), 'at most 64 bytes'],
  [reconcile('a\u200b.csv'), 'a character that cannot be seen'],
  [reconcile('--adversary', 'z=falsify', 'a.csv', 'b.csv'), 'there are a, b'],
  [reconcile('--adversary', 'a', 'a.csv'), 'BANK=ADVERSARY'],
  [reconcile('--adversary', '=falsify', 'a.csv'), 'BANK=ADVERSARY'],
  [reconcile('--adversary', 'a=silent', '--adversary', 'a=falsify', 'a.csv'), 'has an adversary already'],
  [
    reconcile('--adversary', 'a=gremlin', 'a.csv', 'b.csv', 'c.csv', 'd.csv'),
    'no adversary is called "gremlin"',
  ],
  [reconcile('--for', 'z', 'a.csv', 'b.csv'), '--for: no bank is called "z"'],
  [reconcile('--for', 'a', '--adversary', 'a=silent', 'a.csv', 'b.csv'), 'is controlled by an adversary'],
  [reconcile('--max-breaks', 'few', 'a.csv'), 'a whole number, or a percentage from 0% to 100%'],
  [reconcile('--max-breaks', '101%', 'a.csv'), 'a whole number, or a percentage from 0% to 100%'],
  [reconcile('--max-bad-rows', '-1', 'a.csv'), 'a whole number, or a percentage from 0% to 100%'],
  [reconcile('--fail-on', 'everything', 'a.csv'), 'unresolved, unvouched, divergent, skipped, empty'],
  [reconcile('--neutralise', 'some', 'a.csv'), 'none, breaks'],
  [reconcile('--statistics', 'some', 'a.csv'), 'none, on'],
  [reconcile('--disclosure-rate-limit', 'all', 'a.csv'), 'a whole number from 0'],
  [reconcile('--seed', '1.5', 'a.csv'), 'a whole number of at least 0'],
  [reconcile('--out', 'out-file', 'a.csv'), 'out-file: it exists and is not a directory'],
  [reconcile('--out', 'out-file/below', 'a.csv'), 'is not a directory'],
  [reconcile('--out', '', 'a.csv', 'b.csv', 'c.csv', 'd.csv'), '"": the path is empty'],
  [simulate('--report', ''), '"": the path is empty'],
  [withSchema('absent.json'), 'absent.json: no such file or directory'],
  [withSchema('folder'), 'folder: it is a directory'],
  [withSchema('/dev/null'), '/dev/null: it is not a regular file'],
  [withSchema('cut.json'), 'cut.json:1:15: not JSON'],
  [withSchema('latin.json'), 'latin.json: the file is not UTF-8'],
  [withSchema('a.csv'), 'a.csv:1:1: not JSON'],
  [withSchema('list.json'), 'list.json:1:1: schema: is not an object'],
  [withSchema('unknown-member.json'), 'colour'],
  [withSchema('no-key.json'), '"nr" is not a field'],
  [withSchema('optional-key.json'), 'a key field cannot be optional'],
  [withSchema('type.json'), 'is none of "integer"'],
  [withSchema('scale.json'), 'is not an integer from 0 to 38'],
  [withSchema('step.json'), 'is none of trim'],
  [withSchema('format.json'), 'contradicts the ISO form yyyy-MM-dd'],
  [withSchema('function.json'), 'a function of your own goes into reconcileFunction'],
  [withSchema('authority.json'), 'no bank is called "z"'],
  [withSchema('dialect-of-nobody.json'), '"dialects" has an entry for "z", but no file has that name'],
  [withSchema('dialect-member.json'), 'dialects.a: "delimeter" is unknown'],
  [withSchema('dialect-value.json'), 'dialects.a: "decimal" is none of ".", ","'],
  [withSchema('dialect-field.json'), 'dialects.a: "normalise" names "amount", which is not a field'],
  [withFile('absent.csv'), 'absent.csv: no such file or directory'],
  [withFile('folder.csv'), 'folder.csv: it is a directory'],
  [withFile('/dev/null'), '/dev/null: it is not a regular file'],
  [withFile('empty.csv'), 'empty.csv: the file is empty'],
  [withFile('above.csv'), 'declare "skipLines": 1 in a dialect'],
  [withFile('two-delimiters.csv'), 'the delimiters ";" and "|" fit equally well'],
  [withFile('no-header.csv'), 'declare its "columns" in a dialect'],
  [withFile('fixed.csv'), 'for columns of fixed width, declare "fixedWidth"'],
  [withFile('short.csv'), 'short.csv:1: no column for "sum"'],
  [withFile('twice.csv'), 'twice.csv:1: more than one column for "id"'],
  [withFile('utf16.csv'), 'if it is UTF-16, name "utf-16le" or "utf-16be"'],
  [withFile('stray.csv'), 'stray.csv:2: the text is not UTF-8'],
  [withFile('sheet.csv'), 'save it as .xlsx'],
  [withFile('page.csv'), 'the file is HTML'],
  [withFile('open-quote.csv'), 'open-quote.csv:3: a quoted cell opens here and does not end'],
  [
    withFile('two-days.csv'),
    'two-days.csv:2:day: "11/12/2024" is two days: 2024-11-12 as M/d/yyyy, 2024-12-11 as d/M/yyyy',
  ],
  [
    withFile('comma.csv'),
    'comma.csv:2:sum: "1,5" is not a decimal of at most 2 digits after the point; in a dialect, "decimal": "," makes it 1.50',
  ],
  [withFile('rounding.csv'), 'rounding.csv:2:sum: "1.005" is not a decimal of at most 2 digits'],
  [withFile('escape.csv'), 'escape.csv:2:sum: has the control character U+001B'],
  [withFile('doubled.csv'), 'line 3 has the key "1" too, and differs'],
  [['check'], "required option '--schema"],
  [['check', '--schema', 's.json'], "missing required argument 'bank.csv'"],
  [['check', '--schema', 'absent.json', 'a.csv'], 'absent.json: no such file or directory'],
  [['check', '--schema', 's.json', 'a.csv', './a.csv'], 'and a.csv are one file'],
  [['verify'], "required option '--manifest"],
  [['verify', '--manifest', 's.json'], "missing required argument 'seal.json'"],
  [['verify', '--manifest', 's.json', 'a', 'b'], 'too many arguments'],
  [['verify', '--manifest', 'absent.json', 'no-seal.json'], 'absent.json: no such file or directory'],
  [['verify', '--manifest', 's.json', 'cut.json'], 'cut.json:1:15: not JSON'],
  [['breaks', 'list'], 'node.json: no such file or directory. Give --config BANK/node.json'],
  [['export', '--out', 'out'], 'Give --config BANK/node.json'],
  [['node', 'check'], 'Give --config BANK/node.json'],
  [['manifest'], "unknown command 'manifest'"],
  [['node', 'change', '--max-differences', '7'], 'a whole number from 32'],
  [['node', 'change', '--delta', '7', '--listen', 'a:1'], '--listen requires --online'],
  [[...JOIN, '--online'], 'give --inviter FINGERPRINT@HOST:PORT'],
  [[...JOIN, '--inviter', 'north:7400'], 'give --inviter FINGERPRINT@HOST:PORT'],
  [[...JOIN, '--inviter', 'north@north:7400'], '--inviter'],
  [['keygen', '--words', '24', '--id', 'a'], "unknown option '--words'"],
  [['keygen', '--id', 'a/b'], 'the name of a bank has a slash'],
  [['keygen', '--kdf-cost', '99', '--id', 'a'], 'a whole number from'],
  [['keygen', '--mnemonic-file', 'a.csv', '--id', 'a'], 'a mnemonic is 24 English words'],
  [['reveal'], "unknown command 'reveal'"],
  [['sign'], "unknown command 'sign'"],
];

let cwd: string;
let before: string[];
beforeAll(() => {
  cwd = mkdtempSync(join(tmpdir(), 'concordat-wrong-'));
  for (const [name, content] of Object.entries(FILES)) writeFileSync(join(cwd, name), content);
  mkdirSync(join(cwd, 'folder'));
  mkdirSync(join(cwd, 'folder.csv'));
  symlinkSync('c.csv', join(cwd, 'link.csv'));
  before = readdirSync(cwd);
});
afterAll(() => rmSync(cwd, { recursive: true }));

describe('a wrong use', () => {
  it.each(WRONG)('%j ends with 2, says %j in one line, and leaves nothing', async (args, reason) => {
    expect(refusal(await concordat(cwd, ...args), 2)).toContain(reason);
    expect(readdirSync(cwd)).toEqual(before);
  });

  it('is tested in more than 120 cases', () => expect(WRONG.length).toBeGreaterThan(120));

  it.each<[string[], string]>([
    [['recon'], '; see `concordat --help`'],
    [['--frobnicate'], '; see `concordat --help`'],
    [['simulate', '--banks', 'x'], '; see `concordat simulate --help`'],
    [['constructor'], '; see `concordat --help`'],
  ])('%j points to the relevant --help', async (args, where) => {
    const line = refusal(await concordat(cwd, ...args), 2);
    expect(line.endsWith(where)).toBe(true);
    expect(line).not.toContain('.;');
  });
});
