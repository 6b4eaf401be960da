import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { shellQuoted } from '../../src/system/shell.js';
import { anyText } from '../any-text.js';
import { imitatePlatform, LACKS_POSIX_SHELL } from '../platform.js';

describe('a command to paste on Windows', () => {
  it.each([
    ['examples/bank-01.csv', 'examples/bank-01.csv'],
    ['0.5%', '0.5%'],
    ['in\\a.csv', '"in\\a.csv"'],
    ['id,day', '"id,day"'],
    ["Zoë's 50% & more!.csv", `"Zoë's 50% & more!.csv"`],
    ['\\\\server\\c$\\a.csv', '"\\\\server\\c$\\a.csv"'],
    ['my results\\', '"my results\\\\"'],
    ['$HOME `a`', '"`$HOME ``a``"'],
    ['a\u202fb', '"a$([char]::ConvertFromUtf32(8239))b"'],
  ])('writes %j as %s', (word, quoted) => {
    imitatePlatform('win32');
    expect(shellQuoted(word)).toBe(quoted);
  });
});

describe('a command to paste into a POSIX shell', () => {
  beforeEach(() => imitatePlatform('linux'));

  it('leaves plain words alone and quotes the rest', () => {
    expect(shellQuoted('examples/bank-01.csv')).toBe('examples/bank-01.csv');
    expect(shellQuoted("it's; rm -rf $HOME")).toBe(`'it'\\''s; rm -rf $HOME'`);
    expect(shellQuoted('')).toBe(`''`);
    expect(shellQuoted('=ls')).toBe(`'=ls'`);
  });

  it('holds every word that was given, once a POSIX shell has read it', () => {
    const unquote = (line: string): string[] => {
      const words = line.match(/(?:'[^']*'|\\'|[^'\\\s])+/g) ?? [];
      return words.map((word) =>
        word.replace(/'([^']*)'|\\'/g, (whole, inner) => (whole === "\\'" ? "'" : inner)),
      );
    };
    fc.assert(
      fc.property(fc.array(anyText()), (words) => {
        const seen = words.filter((word) => !shellQuoted(word).startsWith('$'));
        expect(unquote(seen.map(shellQuoted).join(' '))).toEqual(seen);
      }),
    );
  });

  it('escapes invisible characters as bytes', () => {
    expect(shellQuoted("a\u202fb\n'c\\")).toBe("$'a\\342\\200\\257b\\012\\'c\\\\'");
  });

  it.skipIf(LACKS_POSIX_SHELL).each(['C', 'C.UTF-8'])('lets bash decode them in the locale %s', (locale) => {
    // No argument of a program has a null character or half of a surrogate pair.
    const texts = fc.sample(anyText(), { seed: 1, numRuns: 100 }).filter((text) => !/[\0\p{Cs}]/u.test(text));
    const words = texts.map((text) => `${text}\u200b7\u{e0001}\u00a0f`);
    const line = words.map(shellQuoted).join(' ');
    expect(line).not.toMatch(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u);
    const env = { ...process.env, LC_ALL: locale };
    const printed = execFileSync('bash', { input: `printf '%s\\0' ${line}`, env, encoding: 'utf8' });
    expect(printed.split('\0').slice(0, -1)).toEqual(words);
  });
});
