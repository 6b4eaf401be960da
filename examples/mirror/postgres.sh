# Applies one result file to the mirror in PostgreSQL, in one transaction. It guesses neither a type nor the format.
#
#   sh load.sh FILE EPOCH SINCE PARTITION
#
# SINCE is the epoch from which a file of changes continues, or null for a whole table.
columns=$(head -n 1 "$1" | sed 's/[^,]*/"&"/g')
PGCLIENTENCODING=UTF8 psql --quiet --single-transaction --set ON_ERROR_STOP=1 \
  -c "INSERT INTO step VALUES ($2, $3, $4)" \
  -c "\copy incoming ($columns) FROM pstdin (FORMAT csv, HEADER)" \
  -f apply.sql <"$1"
