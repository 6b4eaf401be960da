"""Writes Parquet files with four programs, at the sizes where they change their encoding.

Usage: write.py FOLDER. Each table NAME.json lists its values before writing, and NAME.WRITER.parquet are its files.
"""

import json
import random
import sys
from pathlib import Path

import duckdb
import fastparquet
import pandas
import polars
import pyarrow
import pyarrow.parquet

DISTINCT_COUNTS = sorted({2**power + step for power in range(17) for step in (-1, 0, 1)} - {0})
# fastparquet widens its indices at 127 and 32,767 values. These counts get every row count modulo 8.
EDGES = {1, 126, 127, 128, 256, 32766, 32767}


def write(stem, distinct, rows, is_split):
    numbers = [row % distinct for row in range(rows)]
    random.Random(rows).shuffle(numbers)
    columns = {
        "text": [f"K{number}" for number in numbers],
        "sparse": [None if row % 7 == 3 else f"K{number}" for row, number in enumerate(numbers)],
        "number": [(number - 5) * 1_000_003 for number in numbers],
    }
    Path(f"{stem}.json").write_text(json.dumps(columns))
    table = pyarrow.table(columns)
    group = rows // 3 + 1 if is_split else rows
    categories = pandas.CategoricalDtype(pandas.Index([f"K{number}" for number in range(distinct)], dtype=object))
    frame = pandas.DataFrame(columns).astype({"text": categories, "sparse": categories})
    for version, codec in (1, "snappy"), (2, "zstd"):
        pyarrow.parquet.write_table(
            table,
            f"{stem}.pyarrow-{version}.parquet",
            compression=codec,
            data_page_version=f"{version}.0",
            data_page_size=1000,
            row_group_size=group,
        )
        fastparquet.writer.DATAPAGE_VERSION = version
        fastparquet.write(f"{stem}.fastparquet-{version}.parquet", frame, row_group_offsets=group, compression=codec)
        options = f"PARQUET_VERSION V{version}, COMPRESSION {codec}, ROW_GROUP_SIZE {group}"
        dictionary = ", DICTIONARY_SIZE_LIMIT 100000" if version == 1 else ""
        duckdb.register("written", table)
        duckdb.sql(f"COPY written TO '{stem}.duckdb-{version}.parquet' ({options}{dictionary})")
    categorical = polars.from_arrow(table).with_columns(polars.col("sparse").cast(polars.Categorical))
    categorical.write_parquet(f"{stem}.polars.parquet", data_page_size=1000, row_group_size=group)


for index, distinct in enumerate(sorted({*DISTINCT_COUNTS, *EDGES})):
    for extra in range(8) if distinct in EDGES else [index % 8]:
        rows = distinct + 8 + extra
        write(Path(sys.argv[1], f"{distinct}-of-{rows}"), distinct, rows, distinct not in EDGES and index % 2 == 0)
