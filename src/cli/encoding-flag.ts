import { InvalidArgumentError, Option } from 'commander';
import { type Encoding, encodingNamed, NO_ENCODING } from '../sources/encodings/encodings.js';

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
    if (encoding === null) throw new InvalidArgumentError(`It ${NO_ENCODING}.`);
    return encoding;
  });
