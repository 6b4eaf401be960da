import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { shellQuoted } from '../../src/system/shell.js';
import { anyText } from '../any-text.js';
import { imitatePlatform } from '../platform.js';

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

  it('escapes invisible characters in bash quotes that decode to the original word', () => {
    expect(shellQuoted("a\u202fb\n'c\\")).toBe("$'a\\u202fb\\u000a\\'c\\\\'");
    const read = (quoted: string): string =>
      quoted
        .slice(2, -1)
        .replace(
          /\\(?:u([0-9a-f]{4})|U([0-9a-f]{8})|(.))/g,
          (_, short, long, plain) => plain ?? String.fromCodePoint(Number.parseInt(short ?? long, 16)),
        );
    fc.assert(
      fc.property(anyText(), (text) => {
        const word = `${text}\u200b\u{e0001}`;
        expect(shellQuoted(word)).not.toMatch(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u);
        expect(read(shellQuoted(word))).toBe(word);
      }),
    );
  });
});
