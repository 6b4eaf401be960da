/** Prints one row of a Markdown table. */
export function printRow(cells: readonly (string | number)[]): void {
  console.log(`| ${cells.join(' | ')} |`);
}

/** Prints the header of a Markdown table. */
export function printHeader(columns: readonly string[]): void {
  printRow(columns);
  printRow(columns.map(() => '---'));
}
