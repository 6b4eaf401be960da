import { basename, dirname, join } from 'node:path';
import { editDistance, looseForm } from '../data/schema/spelling.js';
import { unlessRefused } from '../errors/error.js';
import { throwInputError } from '../system/errors.js';
import { existsSync } from '../system/files.js';
import { pathsIn } from '../system/input.js';
import { stemOf } from './locate.js';

/**
 * Splits a file's name into that of a source and a word, before the endings that editors and browsers add. A
 * backup, such as `b.dialect.json.bak`, does not match.
 */
const NAME = /^(.+?)[-_. ]([a-z]{6,11})(?: \(\d+\))?(?:[. ]+(?:js[a-z\d]{1,3}|txt|rtf|ya?ml))*[. ]*$/i;

const isNearDialect = (word: string): boolean =>
  editDistance(word.toLowerCase().replace(/json$/, ''), 'dialect') <= (word.length < 7 ? 1 : 2);

/**
 * Refuses a file beside a source whose name is nearly that of its dialect, such as `b.dialect.json.txt` or
 * `B_dialect.json`. Its author expects it to apply.
 * @throws `INPUT_UNREADABLE`
 */
export function expectNoMisnamedDialect(source: string): void {
  const folder = dirname(source);
  const names = (unlessRefused(() => pathsIn(folder, /./)) ?? []).map((path) => basename(path));
  const own = [basename(source), basename(stemOf(source))];
  // On some file systems, a name in another case or normal form opens the same file.
  const inUse = own.map((name) => `${name}.dialect.json`).filter((name) => existsSync(join(folder, name)));
  const folded = (name: string): string => name.normalize('NFC').toLowerCase();

  for (const name of names) {
    const [, owner, word = ''] = NAME.exec(name.replace(/(?<=[^-_. ])dialect/i, '.$&')) ?? [];
    if (!owner || !isNearDialect(word) || inUse.map(folded).includes(folded(name))) continue;
    const spellings = owner.includes('#') ? [owner] : [owner, stemOf(owner)];
    if (!spellings.some((each) => own.map(looseForm).includes(looseForm(each)))) continue;
    const isOfAnother =
      !own.includes(owner) && names.some((other) => other !== name && [other, stemOf(other)].includes(owner));
    if (isOfAnother) continue;
    const remedy = inUse[0] ? `Move its settings into ${inUse[0]}` : `Rename it to ${own[1]}.dialect.json`;
    throwInputError(
      join(folder, name),
      `it seems to be the dialect of ${own[0]}, but is misnamed. ${remedy}`,
    );
  }
}
