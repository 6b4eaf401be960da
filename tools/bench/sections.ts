import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';

const headingOf = (section: string): string => section.split('\n', 1)[0]!;

/**
 * Replaces the section with the same heading, or appends the section. A section extends to the next top-level
 * heading.
 */
export function withSection(document: string, section: string): string {
  const sections = document.split(/^(?=# )/m).filter((each) => each.trim() !== '');
  const place = sections.findIndex((each) => headingOf(each) === headingOf(section));
  sections[place < 0 ? sections.length : place] = section;
  return sections.map((each) => `${each.trimEnd()}\n`).join('\n');
}

/** Writes one section of a file, and keeps all others. */
export function writeSection(file: string, section: string): void {
  const beside = `${file}.${process.pid}`;
  writeFileSync(beside, withSection(existsSync(file) ? readFileSync(file, 'utf8') : '', section));
  renameSync(beside, file);
}
