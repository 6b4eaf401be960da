import { expect, it, onTestFinished } from 'vitest';
import { inferSchema } from '../../src/sources/inference/infer.js';
import { readSample } from '../../src/sources/inference/read-sample.js';
import { Folder } from '../cli/folder.js';

/** Infers the type of a column from its first row and its outliers, and returns it with its questions. */
async function infer(cells: string[], { header = 'v', dialect = {} } = {}) {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  folder.write('a.dialect.json', dialect);
  const file = folder.write('a.csv', [`id;${header}`, ...cells.map((cell, i) => `K${i};${cell}`)].join('\n'));
  const { fields, questions } = inferSchema('x', [await readSample('a', file, 1)], ['id']);
  const asked = questions.filter(({ about }) => about === `fields.${header}`).map(({ question }) => question);
  return { type: fields[header]!.type, asked: asked.join('\n') };
}

it.each([
  [['(212)', '(415)'], 2, 'integer'],
  [['3', '4', '2-'], 4, 'integer'],
  [['(1.1)', '(1.2)'], 2, 'decimal'],
  [['2024.1.10', '2024.2.3'], 2, 'date'],
  [['2024.10.12', '2024.11.10', '2024.11.3'], 4, 'date'],
])('%j stay texts, until the dialect of the question says otherwise', async (cells, line, type) => {
  const proposed = await infer(cells);
  expect(proposed).toEqual({ type: 'string', asked: expect.stringContaining(`Line ${line} `) });
  const dialect = JSON.parse(`{${/declare (.*) in a dialect/.exec(proposed.asked)![1]}}`);
  expect((await infer(cells, { dialect })).type).toBe(type);
});

it.each([
  [['(7)', '3', '10.00'], 'v', 'decimal'],
  [['7.25-', '3'], 'v', 'decimal'],
  [['($7)', '$3'], 'v', 'integer'],
  [['(7)', "1'250"], 'v', 'integer'],
  [['(7)', '3'], 'amount', 'integer'],
  [['2024.01.10', '2024.12.03'], 'v', 'date'],
  [['2024/1/10', '2024/2/3'], 'v', 'date'],
])('%j under %j show that they are no codes', async (cells, header, type) =>
  expect((await infer(cells, { header })).type).toBe(type),
);
