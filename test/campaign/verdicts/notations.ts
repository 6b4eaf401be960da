// Draws files whose days and numbers are ambiguous on purpose, and judges inference by the values that were drawn.
import { Random } from '../../../src/virtual/random.js';
import { Folder } from '../../cli/folder.js';
import { recordsOf, spawnCommand } from './dry-runs.js';

/** The way in which a bank writes its file. */
interface Style {
  readonly delimiter: string;
  readonly format: string;
  readonly decimal: string;
  readonly thousands: string | null;
}

/**
 * Every style keeps the two conventions of inference: days with points begin with the day, and a comma-separated file has no
 * points between thousands.
 */
const STYLES: readonly Style[] = [
  { delimiter: ',', format: 'yyyy-MM-dd', decimal: '.', thousands: null },
  { delimiter: ';', format: 'yyyy-MM-dd', decimal: '.', thousands: null },
  { delimiter: ',', format: 'M/d/yyyy', decimal: '.', thousands: ',' },
  { delimiter: ',', format: 'd/M/yyyy', decimal: '.', thousands: ',' },
  { delimiter: ',', format: 'd/M/yyyy', decimal: ',', thousands: null },
  { delimiter: ';', format: 'd.M.yyyy', decimal: ',', thousands: '.' },
  { delimiter: ';', format: 'd/M/yyyy', decimal: ',', thousands: ' ' },
  { delimiter: ';', format: 'd-M-yyyy', decimal: ',', thousands: '.' },
  { delimiter: ';', format: 'd.M.yy', decimal: '.', thousands: "'" },
  { delimiter: '\t', format: 'M/d/yy', decimal: '.', thousands: ',' },
  { delimiter: '|', format: 'yyyyMMdd', decimal: '.', thousands: null },
];

const DAYS = ['booked', 'due'] as const;
const NUMBERS = ['amount', 'rate'] as const;
const FIELDS = [...DAYS, ...NUMBERS];
type Field = (typeof FIELDS)[number];

/** The values of a row, as in `2030-04-03` and `1250.50`. An empty text stands for no value. */
type Row = Readonly<Record<Field, string>>;

const isDay = (field: Field): boolean => DAYS.some((day) => day === field);

/** The mistakes of a bank's importer. The first three give a value that another notation would explain away. */
const FAULTS = {
  swapped: (row) => ({ ...row, booked: row.booked.replace(/-(\d\d)-(0\d|1[0-2])$/, '-$2-$1') }),
  divided: (row) => ({ ...row, amount: row.amount.replace(/^(\d+)(\d{3})$/, '$1.$2') }),
  multiplied: (row) => ({ ...row, rate: row.rate.replace(/^([1-9])\.(\d{3})$/, '$1$2') }),
  slip: (row, i) => (i === 0 ? { ...row, amount: '9000' } : row),
} satisfies Record<string, (row: Row, i: number) => Row>;

interface Bank {
  readonly name: string;
  readonly style: Style;
  readonly rows: readonly Row[];
}

/** Draws rows that fit several notations. Some columns end with a cell that rules the others out. */
function drawRows(random: Random): Row[] {
  const twoDigits = () => String(1 + random.int(12)).padStart(2, '0');
  const day = () => `2030-${twoDigits()}-${twoDigits()}`;
  const thousands = () => String(1000 + random.int(9000));
  const rows = Array.from({ length: 2 + random.int(6) }, () => ({
    booked: day(),
    due: day(),
    amount: thousands(),
    rate: thousands().replace(/^\d/, '$&.'),
  }));
  const telling = { booked: '2030-04-25', due: '2030-11-30', amount: '1200.55', rate: '0.125' };
  for (const field of FIELDS) {
    if (random.chance(0.25)) rows.at(-1)![field] = telling[field];
    if (random.chance(0.15)) rows[0]![field] = '';
  }
  return rows;
}

function drawBanks(random: Random): Bank[] {
  const rows = drawRows(random);
  const usual = random.pick(STYLES);
  return Array.from({ length: random.pick([2, 2, 3, 6]) }, (_, i) => ({
    name: `bank-${i}`,
    style: random.chance(0.4) ? usual : random.pick(STYLES),
    rows: random.chance(0.3) ? rows.map(random.pick(Object.values(FAULTS))) : rows,
  }));
}

/** Returns the cell that a bank writes for a value. */
function cellOf({ style, rows }: Bank, row: number, field: Field): string {
  const value = rows[row]![field];
  if (value === '') return 'N/A';
  if (isDay(field)) {
    const [year, month, day] = value.split('-') as [string, string, string];
    return style.format
      .replace('yyyy', year)
      .replace('yy', year.slice(2))
      .replace(/M+/, month)
      .replace(/d+/, day);
  }
  const [whole, ...fraction] = value.split('.');
  return [whole!.replace(/\B(?=\d{3}$)/, style.thousands ?? ''), ...fraction].join(style.decimal);
}

/** @param hasTaxNumbers whether to add a column such as 123.456.789, which says nothing about the file's numbers */
function textOf(bank: Bank, hasTaxNumbers: boolean): string {
  const header = ['id', ...FIELDS, ...(hasTaxNumbers ? ['tax_number'] : [])];
  const lines = bank.rows.map((_, row) => [
    `K${row}`,
    ...FIELDS.map((field) => cellOf(bank, row, field)),
    ...(hasTaxNumbers ? [`123.456.78${row}`] : []),
  ]);
  const { delimiter } = bank.style;
  const quoted = (cell: string) => (cell.includes(delimiter) ? `"${cell}"` : cell);
  return [header, ...lines].map((cells) => `${cells.map(quoted).join(delimiter)}\n`).join('');
}

/** What inference proposed, and what `reconcile` found with all proposals accepted. */
interface Outcome {
  readonly questions: readonly string[];
  readonly fields: Readonly<Record<Field, { type: string }>>;
  readonly exitCode: number | null;
  readonly sealed: readonly Record<string, string>[];
  readonly breaks: readonly Record<string, string>[];
}

/** Returns a value without the zeros that a scale adds. */
const trimmed = (value: string): string => (value.includes('.') ? value.replace(/\.?0*$/, '') : value);

/**
 * A converted field must have the drawn values, and a text the written cells. Equal cells can hide different values, which only
 * their owners know, so a question must then be open.
 */
function* judge(banks: readonly Bank[], outcome: Outcome): Generator<string> {
  const { fields, sealed, breaks, questions, exitCode } = outcome;
  for (const field of FIELDS)
    for (const row of banks[0]!.rows.keys()) {
      const isText = fields[field].type === 'string';
      const values = banks.map(({ rows }) => trimmed(rows[row]![field]));
      const expected = isText ? banks.map((bank) => cellOf(bank, row, field)) : values;
      const place = `${field} of K${row}, which is ${values.join(', ')},`;
      const cell = sealed.find(({ id }) => id === `K${row}`)?.[field] ?? '';
      const hasBreak = breaks.some((each) => each.key_text === `K${row}` && each.field === field);
      const isAsked = isText && questions.some((question) => question.includes(`"${field}"`));
      if (cell !== '' && !expected.includes(isText ? cell : trimmed(cell)))
        yield `wrong value: ${place} is sealed as ${cell}`;
      if (!hasBreak && new Set(isAsked ? expected : values).size > 1)
        yield `false tick: ${place} has no break`;
      if (hasBreak && new Set(expected).size === 1) yield `false alarm: ${place} has a break`;
    }
  if (exitCode !== Number(breaks.length > 0)) yield `gates: the exit code is ${exitCode}`;
}

/** Answers the question about a bank's file, as an owner who knows its style would. */
function answer(folder: Folder, { name, style }: Bank, questions: readonly string[]): void {
  const [, choice, path] =
    new RegExp(`save (.*) as (${name}\\S+), and infer again`).exec(
      questions.filter((question) => question.includes('do not show')).join('\n'),
    ) ?? [];
  if (path === undefined) return;
  const dialects = choice!.split(' or ').map((json) => JSON.parse(json));
  const right = dialects.filter(
    ({ dateFormats = [style.format], decimal = style.decimal }) =>
      dateFormats.includes(style.format) && decimal === style.decimal,
  );
  // Without a number that has thousands, no answer needs the style's separator.
  const dialect = right.find(({ thousands }) => thousands === style.thousands) ?? right[0] ?? dialects[0];
  folder.write(path, dialect);
}

/**
 * Reconciles the files of a seed twice: with all proposals accepted, and again after the questions have been answered. Then
 * every field must have its type.
 */
export async function throughNotations(seed: number, run = spawnCommand): Promise<string[]> {
  const random = new Random(`notations ${seed}`);
  const banks = drawBanks(random);
  const hasTaxNumbers = random.chance(0.25);
  const sampledRows = random.pick(['1', '100']);
  const folder = new Folder();
  const files = banks.map(({ name }) => `${name}.csv`);
  const inferAndReconcile = async (): Promise<Outcome> => {
    const inferred = await run(folder.path, 'schema', 'infer', '--key=id', '--rows', sampledRows, ...files);
    if (inferred.code !== 0) throw new Error(inferred.stderr);
    const { questions, ...schema } = JSON.parse(inferred.stdout);
    folder.write('schema.json', schema);
    const { code, stdout, stderr } = await run(
      folder.path,
      'reconcile',
      '--schema=schema.json',
      '--max-breaks=0',
      ...files,
    );
    if (!stdout) throw new Error(stderr);
    return {
      questions: questions.map(({ question }: { question: string }) => question),
      fields: schema.fields,
      exitCode: code,
      sealed: recordsOf(folder.text('out/reconciled.csv')),
      breaks: recordsOf(folder.text('out/breaks.csv')),
    };
  };
  try {
    for (const bank of banks) folder.write(`${bank.name}.csv`, textOf(bank, hasTaxNumbers));
    const accepted = await inferAndReconcile();
    for (const bank of banks) answer(folder, bank, accepted.questions);
    const answered = await inferAndReconcile();
    const texts = FIELDS.filter((field) => answered.fields[field].type === 'string');
    return [
      ...judge(banks, accepted),
      ...judge(banks, answered),
      ...texts.map((field) => `answers: ${field} is still a text`),
    ];
  } finally {
    folder.remove();
  }
}
