# Applies one result file to the mirror in results.duckdb, in one transaction. It guesses neither a type nor the format.
#
#   sh load.sh FILE EPOCH SINCE PARTITION
#
# SINCE is the epoch from which a file of changes continues, or null for a whole table.
umask 027 # Other users of the machine must not read the rows in DuckDB's log and temporary files.
columns=$(head -n 1 "$1" | sed 's/[^,]*/"&"/g')
duckdb -bail results.duckdb <<SQL
BEGIN;
INSERT INTO step VALUES ($2, $3, $4);
COPY incoming ($columns) FROM '$1' (FORMAT csv, HEADER, AUTO_DETECT false, QUOTE '"', ESCAPE '"');
$(cat apply.sql)
COMMIT;
SQL
