import { Option } from 'commander';
import { isOwnerCodes, OWNERS_FORM } from '../consortium/manifest/owner-terms.js';
import type { OwnerCodes } from '../data/owners/owners.js';
import { throwInputError } from '../system/errors.js';
import { readJson } from '../system/input.js';

/** @throws `INPUT_UNREADABLE` */
function readOwners(file: string): OwnerCodes {
  const json = readJson(file);
  return isOwnerCodes(json) ? json : throwInputError(file, `it ${OWNERS_FORM}`);
}

/** Returns the option that names a file with the term `owners`. Its value is the content of that file. */
export const ownersOption = (): Option =>
  new Option(
    '--owners <owners.json>',
    'the codes of each bank, if the schema has an "owner" (experimental)',
  ).argParser(readOwners);
