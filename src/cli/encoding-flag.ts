import { InvalidArgumentError, Option } from 'commander';
import { ENCODINGS, type Encoding, encodingNamed } from '../sources/encodings/encodings.js';

/** The value of `--encoding`. */
export interface EncodingFlag {
  readonly encoding?: Encoding;
}

/** `--encoding`. */
export const encodingOption = (): Option =>
  new Option(
    '--encoding <name>',
    'encoding of the files that are not UTF-8 and declare none, such as windows-1252',
  ).argParser((name) => {
    const encoding = encodingNamed(name);
    if (encoding === null) throw new InvalidArgumentError(`It must be one of ${ENCODINGS.join(', ')}.`);
    return encoding;
  });
