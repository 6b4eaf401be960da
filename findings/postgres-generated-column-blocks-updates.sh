#!/usr/bin/env bash
# PostgreSQL 18 accepts REPLICA IDENTITY FULL and a publication on a table with a generated column, and then refuses every
# UPDATE. The option publish_generated_columns helps a stored column, but not a virtual one. This script needs micromamba.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -q -y --always-copy -p "$folder/env" -c conda-forge postgresql=18.6 >/dev/null
mkdir data
as=(env)
if [ "$(id -u)" = 0 ]; then
  as=(runuser -u nobody --)
  chmod 755 .
  chown nobody data
fi
"${as[@]}" env/bin/initdb -A trust -U postgres -N -D data >/dev/null
"${as[@]}" env/bin/pg_ctl -s -D data -l data/log -o "-h '' -k $folder/data -c wal_level=logical" start
trap '"${as[@]}" env/bin/pg_ctl -s -D data -m immediate stop; rm -rf "$folder"' EXIT

# show COLUMN OPTION EXPECTED
show() {
  env/bin/psql -h "$folder/data" -U postgres >log 2>&1 <<SQL
CREATE TABLE t (k int PRIMARY KEY, g int GENERATED ALWAYS AS (k) $1); INSERT INTO t VALUES (1);
ALTER TABLE t REPLICA IDENTITY FULL; CREATE PUBLICATION p FOR TABLE t WITH (publish_generated_columns = $2);
UPDATE t SET k = 2 RETURNING concat('row ', 'updated');
DROP PUBLICATION p; DROP TABLE t;
SQL
  if ! grep -q "$3" log; then
    echo 'this has changed' >&2
    exit 1
  fi
  echo "$1 column, publish_generated_columns = $2: $3"
}
show STORED none 'cannot update table'
show STORED stored 'row updated'
show VIRTUAL stored 'cannot update table'
