/**
 * What whoever has only this help needs to read a bank's file: how a schema looks, and all that a dialect may declare
 * (test/cli/commands/check-help.test.ts keeps it whole). At most 80 columns.
 */
export const CHECK_HELP = `
A schema, of which docs/guides/schema.md has every detail:
  { "name": "payments", "version": 1, "absence": "vote", "key": ["ref"],
    "fields": {
      "ref": { "type": "string", "columns": ["Reference", "Ref. no."] },
      "booked": { "type": "date", "formats": ["d.M.yyyy"] },
      "amount": { "type": "decimal", "scale": 2 },
      "note": { "type": "string", "optional": true, "normalise": ["trim"] } } }
Types are integer, decimal, string, date, timestamp, boolean, enum. "columns"
are names that headers may have for a field.

A file that is not plain CSV in UTF-8 is declared, in bank-a.dialect.json beside
bank-a.csv, or in the schema file under "dialects": { "bank-a": { … } }:
  "delimiter": ";"          between cells; else ",". Also "\\t" and "|"
  "quote": "'"              around cells; else "\\"". null: quotes are letters
  "escape": "\\\\"            before a quote in quotes; else it is doubled
  "encoding": "utf-16"      or "windows-1252", "iso-8859-15", "shift_jis", …
  "skipLines": 2            lines before the header, such as titles
  "columns": ["ref", ""]    names of the columns, where there is no header
  "footerRows": 1           rows after the last record, such as totals
  "where": ["State != X"]   conditions that rows must meet, as --where
  "nulls": ["NULL", "-"]    words for an empty cell
  "decimal": ","            before the fraction of a number; else "."
  "thousands": "."          between thousands; else nothing. Also "," "'" " "
  "negative": ["parentheses", "trailing"]   (7) and 7- are -7
  "debits": { "amount": "Debit" }           debits have a column of their own.
                            Or marks beside the amount, as D and C:
    { "amount": { "column": "D/C", "debit": ["D"], "credit": ["C"] } }
  "impliedDecimals": { "amount": 2 }        123450 is 1234.50
  "dateFormats": ["d/M/yyyy", "dd-MMM-yy"]  days, instead of the schema's
  "dateFromMidnight": true  a date may be written as a moment at midnight
  "serialDates": true       a date may be a spreadsheet's number, as 45657
  "zone": "+01:00"          of times that state none; else they are refused
  "dropMicroseconds": true  drop what is finer than a millisecond
  "normalise": { "amount": [{ "replace": " EUR", "with": "" }] }
                            steps before those of the schema

Exit code 2 when a file or a row cannot be read.`;
