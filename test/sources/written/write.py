"""Writes the files beside it, with writers that share nothing with our readers: pyarrow 25.0.1 and XlsxWriter 3.2.9.

negative-int96.parquet is not written here: it needs pyarrow 21.0.0 with flavor="spark".
"""
from datetime import date, datetime
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq
import xlsxwriter

table = pa.table({
    "text": ["checked", None, "a\0b"],
    "wide": pa.array([Decimal("-" + "9" * 58 + ".01"), None, Decimal("1.28")], pa.decimal256(60, 2)),
    "unsigned": pa.array([2**64 - 1, 0, None], pa.uint64()),
    "nanos": pa.array([-1, 10**6, None], pa.timestamp("ns")),
    "bytes": [b"\xff", b"ok", None],
    "list": [[1], [], None],
    "float": [0.1, 0.2, None],
})
codecs = {"text": "none", "wide": "zstd", "unsigned": "gzip", "nanos": "brotli", "bytes": "snappy"}
common = dict(compression=codecs, write_page_checksum=True, store_schema=False, write_statistics=False)
pq.write_table(table, "old.parquet", use_deprecated_int96_timestamps=True, row_group_size=2, **common)
pq.write_table(table, "new.parquet", data_page_version="2.0", use_dictionary=False, data_page_size=1, write_batch_size=1,
               column_encoding={"text": "DELTA_BYTE_ARRAY", "nanos": "DELTA_BINARY_PACKED"}, **common)

with xlsxwriter.Workbook("mac.xlsx", {"date_1904": True}) as book:
    book.add_worksheet("Cover")
    sheet = book.add_worksheet("Entries")
    shown = lambda code: book.add_format({"num_format": code})
    sheet.merge_range("A1:B1", "Title")
    sheet.write_row("A2", list("abcdefgh"))
    sheet.write_rich_string("A4", "two ", book.add_format({"bold": True}), "runs")
    sheet.write("B4", date(2024, 2, 29), shown("dd.mm.yyyy"))
    sheet.write("C4", datetime(2024, 2, 29, 8, 30, 1, 5000), shown("yyyy-mm-dd hh:mm:ss.000"))
    sheet.write("D4", -1234.56, shown('#,##0.00 "USD";[Red]-#,##0.00'))
    sheet.write("F4", 123, shown("000000"))
    sheet.write("G4", "=D4*2")
    sheet.set_row(3, None, None, {"hidden": True})
    sheet.write("A5", "Total")
