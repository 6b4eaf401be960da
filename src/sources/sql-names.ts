/** Quotes the parts of a qualified name for SQL. */
export const quotedName = (parts: readonly string[]): string =>
  parts.map((part) => `"${part.replaceAll('"', '""')}"`).join('.');

/** Returns the SQL query that selects a whole table, given the parts of its qualified name. */
export const selectAll = (parts: readonly string[]): string => `SELECT * FROM ${quotedName(parts)}`;
