import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { html } from '../../../src/report/html/html.js';
import { pageScripts, scriptJson } from '../../../src/report/html/scripts.js';
import { anyText } from '../../any-text.js';
import { aBreak, aDecision, outside, page, scripts, statistics } from './report-page-fixture.js';
import { sampleBank, sampleReport, sampleTimeline } from './sample-report.js';

const INJECTION = `</script><script>alert(1)</script>"'><img src=x onerror=alert(1)>`;

/** Every tag's name in the page, in order of appearance. */
const tags = (markup: string): string[] => [...markup.matchAll(/<([a-z0-9]+)/gi)].map(([, name]) => name!);

const hostile: [string, string][] = [
  ['the title', page(undefined, { title: INJECTION })],
  ['a bank', page(sampleReport({ perBank: [sampleBank(INJECTION, { adversary: INJECTION })] }))],
  [
    'evidence',
    page(sampleReport({ perBank: [sampleBank('a', { evidence: [{ kind: INJECTION, verified: false }] })] })),
  ],
  ['a step', page(sampleReport({ bytes: { total: 1, maxPerBank: 1, byStep: { [INJECTION]: 1 } } }))],
  [
    'a message of the timeline',
    page(undefined, {
      timeline: sampleTimeline({ flows: [{ ...sampleTimeline().flows[0]!, step: INJECTION }] }),
    }),
  ],
  ['a violation', page(sampleReport({ violations: [INJECTION] }))],
  ['a parameter', page(sampleReport({ parameters: { [INJECTION]: INJECTION }, network: { x: INJECTION } }))],
  [
    'a break',
    page(undefined, {
      breaks: [
        {
          ...aBreak,
          key: INJECTION,
          field: INJECTION,
          reason: INJECTION,
          sides: [{ banks: [INJECTION], holds: 'other', hasRecord: true, value: INJECTION }],
        },
      ],
    }),
  ],
  [
    'a decision',
    page(undefined, {
      decided: [
        { ...aDecision, key: INJECTION, field: INJECTION, value: INJECTION, rule: INJECTION },
        { ...aDecision, supporters: [INJECTION], dissenters: [INJECTION] },
      ],
    }),
  ],
  [
    'a suspicion',
    page(sampleReport({ suspicions: [{ bank: INJECTION, reason: INJECTION, by: [INJECTION] }] })),
  ],
  [
    'statistics',
    page(
      sampleReport({
        statistics: {
          ...statistics,
          fields: [{ field: INJECTION, count: INJECTION, sum: INJECTION, mean: INJECTION }],
        },
      }),
    ),
  ],
  ['a notice', page(undefined, { notices: [INJECTION] })],
  ['the command', page(undefined, { command: INJECTION })],
];

describe('untrusted text', () => {
  it.each(hostile)('stays text in %s', (_, markup) => {
    const code = scripts(markup).filter(({ attributes }) => !attributes.includes('json'));
    expect(code.map(({ text }) => text)).toEqual(pageScripts().map(({ text }) => text));
    expect(tags(outside(markup)).filter((name) => name === 'script')).toHaveLength(scripts(markup).length);
    expect(tags(outside(markup))).not.toContain('img');
    expect(markup).toContain('&lt;script&gt;alert(1)');
    expect(outside(markup).replace(/"[^"]*"/g, '""')).not.toMatch(/<[^>]*\sonerror/);
  });

  it('is escaped so that no tag, quote or reference of it is left', () => {
    fc.assert(
      fc.property(anyText(), (text) => {
        const inside = html`${text}`.markup;
        expect(inside).not.toMatch(/[<>"']|&(?!(amp|lt|gt|quot|#39);)/);
        expect(html`${html`${text}`}`.markup).toBe(inside);
      }),
      { numRuns: 50 },
    );
  });

  it('cannot end the data of the figures, and is the same when read back', () => {
    fc.assert(
      fc.property(fc.oneof(anyText(), fc.constant(INJECTION)), (text) => {
        expect(scriptJson({ text })).not.toMatch(/[<>&\u2028\u2029]/);
        expect(JSON.parse(scriptJson({ text }))).toEqual({ text });
      }),
      { numRuns: 50 },
    );
  });

  it('has its invisible characters shown as code points', () => {
    const hidden = 'A\u200bB\u202eC\u00a0D\u00adE';
    const named = sampleReport({ perBank: [sampleBank(hidden)], suspicions: [] });
    const markup = page(named, { title: hidden, breaks: [{ ...aBreak, key: hidden }], notices: [hidden] });
    expect(outside(markup)).not.toMatch(/[\u200b\u202e\u00a0\u00ad]/);
    expect(markup).toContain('A&lt;U+200B&gt;B&lt;U+202E&gt;C&lt;U+00A0&gt;D&lt;U+00AD&gt;E');
  });

  it('cannot make a table of decisions that no browser opens', () => {
    const perBank = Array.from({ length: 100 }, (_, i) => sampleBank(`bank-${i}`));
    const huge = '<'.repeat(10_000);
    for (const [key, value] of [
      ['1', '2'],
      [huge, huge],
    ]) {
      const markup = page(sampleReport({ perBank }), {
        decided: Array(100_000).fill({ ...aDecision, key, value }),
      });
      expect(markup).toMatch(/[0-9,]+ more in explain.jsonl/);
      expect(markup.length).toBeLessThan(2_000_000);
    }
  });
});
