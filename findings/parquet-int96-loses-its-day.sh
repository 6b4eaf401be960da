#!/usr/bin/env bash
# An INT96 timestamp is a Julian day and the nanoseconds of that day. Before 1970, pyarrow 21 writes the next day and negative
# nanoseconds. hyparquet joins the two with a bitwise OR, so the sign overwrites the day, and 1965 is read as a year before
# Christ without an error. The file below is from pyarrow 21.0.0 with flavor="spark"; its second row has 1965-05-16 23:00.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent hyparquet@1.35.0
base64 -d > times.parquet <<'END'
UEFSMRUAFSQVJCwVBBUAFQYVBhwAAAACAAAABAECAAAAQTECAAAAQTIVABU8FTwsFQQVABUGFQYcAAAAAgAAAAQBANADYe0oAACt
jSUAAGBHz7n8///yNiUAFQQZPDUAGAZzY2hlbWEVBAAVDCUCGAJpZCUATBwAAAAVBiUCGAJhdAAWBBkcGSwmABwVDBklBgAZGAJp
ZBUAFgQWShZKJghJHBUAFQAVAgA8FggZBhkmAAQAAAAmABwVBhklBgAZGAJhdBUAFgQWYhZiJlJJHBUAFQAVAgA8KQYZJgAEAAAA
FqwBFgQmCBasAQAoIHBhcnF1ZXQtY3BwLWFycm93IHZlcnNpb24gMjEuMC4wGSwcAAAcAAAAvQAAAFBBUjE=
END
cat > show.mjs <<'JS'
import { asyncBufferFromFile, parquetReadObjects } from 'hyparquet';

const [, { at }] = await parquetReadObjects({ file: await asyncBufferFromFile('times.parquet') });
console.log('hyparquet 1.35.0 reads 1965-05-16T23:00 as', at);
if (!(at.getUTCFullYear() < 0)) {
  console.error('this has changed; the year was negative');
  process.exit(1);
}
JS
node show.mjs
