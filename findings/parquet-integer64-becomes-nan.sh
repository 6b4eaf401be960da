#!/usr/bin/env bash
# R keeps a 64-bit integer in the bits of a double, and data.table's `fread` chooses that type for large amounts. nanoparquet 0.4.3
# writes those bits as a column of type DOUBLE, without a warning. Seen: 1999 comes back as 9.876e-321, and every negative amount
# as NaN. The script needs micromamba.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -q -y -p ./r -c conda-forge r-base=4.4 r-nanoparquet=0.4.3 r-bit64=4.6.0_1
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent hyparquet@1.35.0
r/bin/Rscript -e 'nanoparquet::write_parquet(data.frame(cents = bit64::as.integer64(c(1999, -1999, -2999))), "cents.parquet")'
cat > show.mjs <<'JS'
import { asyncBufferFromFile, parquetReadObjects } from 'hyparquet';

const rows = await parquetReadObjects({ file: await asyncBufferFromFile('cents.parquet') });
const read = rows.map(({ cents }) => cents).join();
console.log(`nanoparquet 0.4.3 writes 1999,-1999,-2999, and hyparquet 1.35.0 reads ${read}`);
if (read !== '9.876e-321,NaN,NaN') throw new Error('this has changed; it was 9.876e-321,NaN,NaN');
JS
node show.mjs
