import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { backUpNode } from '../../../src/node/backup/backup.js';
import { backUpBank, changeConsortium, restoreBank } from '../../../src/node/lifecycle/lifecycle.js';
import { Programs } from './programs.js';

const MODULE = 'reconcile-function.mjs';
const countModules = (texts: readonly string[]): number =>
  texts.filter((text) => text.includes(MODULE)).length;

it.each([
  { settings: {}, reports: 0 },
  { settings: { reconcileFunction: MODULE }, reports: 1 },
])(
  'a program is told of a missing module only if node.json names it: $settings',
  async ({ settings, reports }) => {
    const programs = new Programs();
    const terms = { profile: 'shared', reconcileFunction: 'prices@1' } as const;
    const { config } = await programs.create('a', await programs.introduce('a'), { terms });
    writeFileSync(config, JSON.stringify({ ...JSON.parse(programs.text('a/node.json')), ...settings }));

    const archive = programs.at('a.tgz');
    expect(countModules((await backUpBank({ config, archive })).leftOut)).toBe(reports);
    expect(countModules((await restoreBank({ archive, folder: programs.at('restored') })).missing)).toBe(
      reports,
    );
    // The command serves nodes that have no program, so it always reports the module.
    expect(countModules((await backUpNode(config, archive)).leftOut)).toBe(1);

    const stop = new AbortController();
    const lines: string[] = [];
    const change = changeConsortium({
      ...programs.node('a'),
      ...programs.setup('next-function'),
      terms: { reconcileFunction: 'prices@2' },
      signal: stop.signal,
      onStatus({ kind, text }) {
        lines.push(text);
        if (kind === 'consented') stop.abort('consented');
      },
    });
    await expect(change).rejects.toBe('consented');
    expect(countModules(lines)).toBe(reports);
  },
);
