#!/usr/bin/env bash
# Spark stores an instant in ORC's TIMESTAMP type, which is a local time, and the file names the writer's zone. ClickHouse
# takes that local time for UTC, so converting the file to Parquet shifts the instant without an error. The file below is
# from Spark 4.1.2 on a machine in Berlin time. Spark wrote, and reads back, 2026-07-01 07:30 UTC.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent --ignore-scripts --omit=peer chdb@3.4.0
base64 -d > times.orc <<'END'
T1JDCgYSBAgBUAAKHgoEAAAAABIWCAFKEBiAt5zQ42cggLec0ONnMAFQAHYAK0CEEEAAAAoGCAYQABgICgYIBhABGCAKBggBEAEY
BgoGCAUQARgDEgIIABICCAIaDUV1cm9wZS9CZXJsaW4KIAoECAFQAAoYCAFKEBiAt5zQ42cggLec0ONnMAFQAFgJCAMQaxoKCAMQ
KBgJIDcoASIJCAwSAQEaAmF0IigICTokChdzcGFyay5zcWwuY2F0YWx5c3QudHlwZRIJdGltZXN0YW1wKiEKGG9yZy5hcGFjaGUu
c3BhcmsudmVyc2lvbhIFNC4xLjIwAToECAFQADoYCAFKEBiAt5zQ42cggLec0ONnMAFQAFgJQJBOSABYAWIFMi4yLjIImAEQACIC
AAwoIjAJgvQDA09SQxQ=
END
cat > show.cjs <<'JS'
const { query } = require('chdb');

query("SELECT * FROM file('times.orc') INTO OUTFILE 'times.parquet' FORMAT Parquet");
const at = query("SELECT toDateTime(at, 'UTC') FROM file('times.parquet')", 'TSV').trim();
console.log(`ClickHouse 26.7 converts 2026-07-01 07:30:00 UTC to ${at} UTC`);
if (at !== '2026-07-01 09:30:00') {
  console.error('this has changed; it was two hours late');
  process.exit(1);
}
JS
TZ=Europe/Berlin node show.cjs
