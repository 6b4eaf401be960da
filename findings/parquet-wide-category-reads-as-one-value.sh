#!/usr/bin/env bash
# fastparquet 2025.12.0 stores a pandas category of 32,767 or more values with dictionary indices of 32 bits. hyparquet 1.35.0
# reads each of them as zero, so every row gets the dictionary's first value without an error. Seen: eight different rows come
# back as eight values with 32,766 categories, and as one with 32,767. The script needs micromamba.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -q -y -p ./python -c conda-forge python=3.12 pandas=3.0.6 fastparquet=2025.12.0
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent hyparquet@1.35.0
python/bin/python - <<'PY'
import fastparquet, pandas

for size in 32766, 32767:
    names = pandas.Index([f"K{i}" for i in range(size)], dtype=object)
    column = pandas.Categorical.from_codes(range(8), names)
    fastparquet.write(f"{size}.parquet", pandas.DataFrame({"account": column}))
PY
cat > show.mjs <<'JS'
import { asyncBufferFromFile, parquetReadObjects } from 'hyparquet';

for (const [size, seen] of [[32766, 8], [32767, 1]]) {
  const rows = await parquetReadObjects({ file: await asyncBufferFromFile(`${size}.parquet`) });
  const accounts = rows.map(({ account }) => account);
  console.log(`${size} categories: ${accounts}`);
  if (new Set(accounts).size !== seen) throw new Error(`this has changed; there were ${seen} different values`);
}
JS
node show.mjs
