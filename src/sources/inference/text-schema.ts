// Derives the schema of `reconcile --key` from the files' headers. No user has said what may be ignored, so a column that
// would not be compared is an error.

import { parseSchema } from '../../data/definition/schema-json.js';
import { FIELD_NAME, MAX_STRING_BYTES } from '../../data/schema/field.js';
import { columnKey } from '../../data/schema/normalise.js';
import { asInput, inputError } from '../../system/errors.js';
import { dialectBeside, parseDialect } from '../bank-tables.js';
import { defineDialect } from '../dialects/dialect.js';
import { openSource } from '../open.js';
import { fieldName } from './layout.js';
import { withDialectOf } from './read-sample.js';

const SCHEMA_ADVICE =
  'to rename or ignore columns, use --schema, for which `concordat schema infer` writes a draft';
const LAYOUT_ADVICE = 'if they are misread, declare "skipLines", "delimiter" or "columns" in a dialect';

/**
 * Returns a schema that compares every column as text, and under which a missing row is a break. With it come the files,
 * each with its dialect, and notices about what was assumed.
 * @param keyColumns the headers of the key, in any case
 * @throws `INPUT_UNREADABLE` if a column has no name of its own, or is missing from a file; the errors of `openSource`
 */
export async function textSchemaOf(
  paths: readonly string[],
  banks: readonly string[],
  keyColumns: readonly string[],
) {
  const tables = [];
  for (const [i, file] of paths.entries())
    tables.push({ bank: banks[i]!, file, ...(await readHeader(file, keyColumns)) });
  const keys = [...new Set(keyColumns.map(columnKey))];
  for (const { file, columns } of tables)
    for (const other of tables)
      for (const [column, header] of other.columns)
        if (!columns.has(column))
          inputError(file, `it lacks the column "${header}" of ${other.file}; ${SCHEMA_ADVICE}`);

  const fields: Record<string, object> = {};
  const key: string[] = [];
  const renamed: string[] = [];
  for (const [column, header] of tables[0]!.columns) {
    const name = FIELD_NAME.test(header) && !(header in fields) ? header : fieldName(header, fields);
    const isKey = keys.includes(column);
    fields[name] = { type: 'string', maxLength: MAX_STRING_BYTES, columns: [header], optional: !isKey };
    if (isKey) key[keys.indexOf(column)] = name;
    if (name !== header) renamed.push(`"${header}" is called ${name}`);
  }
  const definition = { name: 'records', version: 1, absence: 'vote', key, fields };
  const schema = asInput(paths[0]!, () => parseSchema(definition));
  const files = tables.map((table) => ({
    ...table,
    dialect: parseDialect(schema, table.declaredIn ?? table.file, '', table.dialect),
  }));
  const notices = tables.flatMap(({ bank, file, dialect, declaredIn }) => {
    const texts = [
      'every column was compared as text; for types and tolerances, run `concordat schema infer`',
    ];
    if (renamed.length > 0) texts.push(`in the result, ${renamed.join(', ')}`);
    if (Object.keys(dialect).length > 0)
      texts.push(
        `read with the dialect ${JSON.stringify(dialect)}, based on ${declaredIn ?? 'its contents'}`,
      );
    return texts.map((text) => ({ bank, file, text }));
  });
  return { schema, files, notices };
}

/** Returns a file's dialect, and its headers by their {@link columnKey}. A constant of the dialect counts as a column. */
function readHeader(file: string, keyColumns: readonly string[]) {
  return withDialectOf(file, async (syntax) => {
    const dialect = defineDialect(syntax.dialect);
    const source = await openSource(file, { dialect });
    await source.close();
    if (source.hasBalances)
      inputError(file, '--key would ignore its balances: see docs/guides/bank-statements.md');
    const headers = [...source.header.cells, ...Object.keys(dialect.constants)];
    const lacking = keyColumns.find((name) => !headers.map(columnKey).includes(columnKey(name)));
    const hint = source.footer ? LAYOUT_ADVICE : source.hint?.();
    const advice = hint ? `; ${hint}, the file ${dialectBeside(file)}` : '';
    if (lacking) inputError(file, `--key "${lacking}" is not among ${JSON.stringify(headers)}${advice}`);
    const columns = new Map<string, string>();
    for (const [c, header] of headers.entries()) {
      const column = columnKey(header);
      if (column === '' || columns.has(column))
        inputError(file, `column ${c + 1}, "${header}", has no name of its own; ${SCHEMA_ADVICE}`);
      columns.set(column, header.trim());
    }
    return { ...syntax, columns };
  });
}
