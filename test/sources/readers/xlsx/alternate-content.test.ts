import { readFileSync, writeFileSync } from 'node:fs';
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';
import { afterAll, expect, it } from 'vitest';
import { decode } from '../../../../src/sources/readers/xlsx/decoder.js';
import type { DecoderTask } from '../../../../src/sources/sandbox/open.js';
import { SourceFile } from '../../../../src/sources/source-file.js';
import { Folder } from '../../../cli/folder.js';
import { sheetOf, writeWorkbook } from '../../forms.js';

const folder = new Folder();
afterAll(() => folder.remove());

const CELLS = [
  '<c s="1"><v>46112</v></c>',
  '<c s="4"><v>50000</v></c>',
  '<c t="s"><v>1</v></c>',
  '<c t="inlineStr"><is><t>inline</t></is></c>',
];
const STRINGS = '<si><t>unused</t></si><si><r><t>sha</t></r><r><t>red</t></r></si>';
const EXPECTED = ['2026-03-31', '50000', 'shared', 'inline'];

/** Reads the row above, after replacing the first element with this name in each part. */
async function cellsWith(name: string, replace: (element: string) => string): Promise<readonly unknown[]> {
  const path = writeWorkbook(folder.at('a.xlsx'), sheetOf([CELLS]), 0, STRINGS, ['#,##0']);
  const element = new RegExp(`<${name}( [^>]*)?/>|<${name}[ >].*?</${name}>`);
  const parts = Object.entries(unzipSync(readFileSync(path))).map(([part, xml]) => [
    part,
    strToU8(strFromU8(xml).replace(element, replace)),
  ]);
  writeFileSync(path, zipSync(Object.fromEntries(parts)));
  const file = new SourceFile(path);
  try {
    return (await decode(file, { path, skipLines: 0 } as DecoderTask)).header.cells;
  } finally {
    file.close();
  }
}

const block = (choice: string, fallback?: string): string =>
  [
    `<mc:AlternateContent><mc:Choice Requires="v">${choice}</mc:Choice>`,
    fallback === undefined ? '' : `<mc:Fallback>${fallback}</mc:Fallback>`,
    '</mc:AlternateContent>',
  ].join('');

const NAMES = ['sheet', 'numFmt', 'xf', 'si', 'r', 't', 'row', 'c', 'v', 'is'];

it.each(NAMES)('reads only the fallback of a wrapped <%s>, also in a nested block', async (name) => {
  expect(await cellsWith(name, (xml) => block(xml, xml))).toEqual(EXPECTED);
  expect(await cellsWith(name, (xml) => block(block(xml, xml), block(xml + xml, xml)))).toEqual(EXPECTED);
});

it.each(NAMES)('refuses a wrapped <%s> without a fallback', async (name) => {
  await expect(cellsWith(name, (xml) => block(xml))).rejects.toThrow('without a fallback');
  await expect(cellsWith(name, (xml) => block(xml, ''))).rejects.toThrow('without a fallback');
});

it('passes over the controls that Excel writes without a fallback', async () => {
  const controls = block('<controls><anchor><xdr:row>3</xdr:row></anchor></controls>');
  expect(await cellsWith('sheetData', (xml) => xml + controls)).toEqual(EXPECTED);
});
