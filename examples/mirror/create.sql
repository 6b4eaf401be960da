-- Creates the mirror of an agreed table, in PostgreSQL or DuckDB. See docs/guides/database.md.
CREATE TABLE accounts (
  account text PRIMARY KEY,
  owner text,
  balance numeric(38, 2),
  unresolved text,
  is_undecided boolean NOT NULL,
  part integer NOT NULL
);
-- The epoch of each partition. An undivided table is partition 0.
CREATE TABLE mirror (part integer NOT NULL, epoch bigint NOT NULL);

-- These two hold one file and its epochs while it is applied.
CREATE TABLE incoming ("#change" text, account text, owner text, balance numeric(38, 2), "#unresolved" text);
CREATE TABLE step (epoch bigint, since bigint, part integer);
