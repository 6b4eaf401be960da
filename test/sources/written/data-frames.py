"""Writes the files of data frames in programs/, with pandas 3.0.6, pyarrow 25.0.1 and Polars 1.44.2."""

import base64
import datetime

import pandas
import polars
import pyarrow
import pyarrow.parquet

frame = pandas.DataFrame({"account": [1001, 1002, 1003], "month": pandas.period_range("2026-03", periods=3, freq="M")})
frame["term"] = pandas.to_timedelta([1, 2, 3], unit="D")
frame["cents"] = [1999, -50, 0]
frame = frame.set_index("account")
frame.attrs["rate"] = float("nan")
frame.to_parquet("programs/pandas-default.parquet")
frame.astype({"month": str, "term": str}).to_parquet("programs/pandas-corrected.parquet", index=True)

day = datetime.date(2026, 3, 1)
polars.DataFrame({"day": [day], "term": [datetime.timedelta(days=1)]}).write_parquet("programs/polars-duration.parquet")

# pyarrow converts a Date64 to Parquet's DATE. The second column imitates a writer that stores its milliseconds instead.
dates = pyarrow.array([day], pyarrow.date64())
table = pyarrow.table({"converted": dates, "raw": dates.cast(pyarrow.int64())})
declared = pyarrow.table({"converted": dates, "raw": dates}).schema
with pyarrow.parquet.ParquetWriter("programs/arrow-date64.parquet", table.schema, store_schema=False) as writer:
    writer.write_table(table)
    writer.add_key_value_metadata({"ARROW:schema": base64.b64encode(declared.serialize())})
