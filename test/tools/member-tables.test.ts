import { describe, expect, it } from 'vitest';
import { withMemberTables } from '../../tools/docs/member-tables.js';

const SOURCE = `
export interface Link {
  /** The peer, as in
   * {@link Peer.name}. */
  peer: string;
  /**
   * Either \`a|b\` or $1.
   * @defaultValue \`"a"\`
   */
  mode?: string;
  /**
   * The limits.
   * @experimental
   */
  limits?: {
    /** The rate. */
    rate?: number;
    undocumented?: number;
  } | null;
  /** @internal */
  hidden?: boolean;
}
export interface Loss {
  /**
   * The cause:
   * - \`late\`: it came
   *   too late.
   * - \`cut\`: the link ended.
   *
   * Others may follow.
   */
  cause: 'late' | 'cut';
}
export type Rule =
  /** The most votes. */
  | 'majority'
  /**
   * The newest
   * value.
   */
  | { readonly latest: string }
  /** A day. */
  | { readonly type: 'date' };
export type LinkKind = { kind: 'plain' } | {
  /** The certificate. */
  certificate: string;
};
`;

const opening = (names: string): string =>
  `<!-- Written by \`npm run docs:generate\` from the docstrings of ${names}. -->`;
const CLOSING = '<!-- End of the table. -->';

describe('a table of members', () => {
  const sources = new Map([['link.ts', SOURCE]]);

  it('has a row for each documented member, and replaces only the earlier table', () => {
    const page = ['Before', opening('Link and LinkKind'), '| old |', CLOSING, 'After'].join('\n');
    expect(withMemberTables(page, sources).split('\n')).toEqual([
      'Before',
      opening('Link and LinkKind'),
      '',
      '| member | default | meaning |',
      '|---|---|---|',
      '| `peer` | required | The peer, as in `Peer.name`. |',
      '| `mode` | `"a"` | Either `a\\|b` or $1. |',
      '| `limits` | none | The limits. Experimental. |',
      '| `limits.rate` | none | The rate. |',
      '| `certificate` | required | The certificate. |',
      '',
      CLOSING,
      'After',
    ]);
  });

  it('has a row for each value that the docstring of one member lists', () => {
    expect(
      withMemberTables(`${opening('Loss.cause')}\n${CLOSING}`, sources)
        .split('\n')
        .slice(2, -2),
    ).toEqual([
      '| `cause` | meaning |',
      '|---|---|',
      '| `late` | It came too late. |',
      '| `cut` | The link ended. |',
    ]);
    expect(() => withMemberTables(`${opening('Link.peer')}\n${CLOSING}`, sources)).toThrow('lists no values');
  });

  it('has a row for each case of a union', () => {
    const lines = withMemberTables(`${opening('the cases of Rule')}\n${CLOSING}`, sources).split('\n');
    expect(lines.slice(4, -2)).toEqual([
      '| `majority` | The most votes. |',
      '| `latest` | The newest value. |',
      '| `date` | A day. |',
    ]);
  });

  it('is refused for a type that no file exports, or that two do', () => {
    expect(() => withMemberTables(`${opening('Peer')}\n${CLOSING}`, sources)).toThrow('0 files');
    const twice = new Map([...sources, ['copy.ts', SOURCE]]);
    expect(() => withMemberTables(`${opening('Link')}\n${CLOSING}`, twice)).toThrow('2 files');
  });
});
