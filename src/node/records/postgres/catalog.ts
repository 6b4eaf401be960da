/**
 * The entries of PostgreSQL's catalog on which a feed depends. Names that go into statements are quoted by
 * the server.
 */

import type { Client } from 'pg';
import { quotedName } from '../../../sources/sql-names.js';

/** A publication that the feed follows, or that includes the table. */
export interface Publication {
  readonly name: string;
  /**
   * Whether it includes the table, a partition or an ancestor, be it by name, by schema or with all tables.
   */
  readonly includesTable: boolean;
  readonly hasAllActions: boolean;
  /** Whether it publishes updates or deletions, which the server checks against the replica identity. */
  readonly needsIdentity: boolean;
  readonly isViaRoot: boolean;
  readonly hasStoredColumns: boolean;
  /** The table, its partitions and its ancestors, as far as they are included by name. */
  readonly members: readonly { name: string; hasColumnList: boolean; hasRowFilter: boolean }[];
}

/** The catalog's entries on a table and its publications. */
export interface Catalog {
  readonly oid: number;
  readonly name: string;
  readonly kind: string;
  /**
   * Whether generated columns belong to the replica identity and can be published, as they do from PostgreSQL
   * 18 on.
   */
  readonly replicatesGenerated: boolean;
  readonly hasRowSecurity: boolean;
  readonly hasHeirs: boolean;
  /** Whether a subscription writes to the table. */
  readonly isSubscribed: boolean;
  /** A generated column is stored (`s`) or virtual (`v`). */
  readonly columns: readonly { name: string; generated: '' | 's' | 'v' }[];
  /** The columns of each unique index over all rows, with null for an expression. */
  readonly uniqueKeys: readonly (readonly (string | null)[])[] | null;
  /** The table and its partitions. */
  readonly parts: readonly { oid: number; name: string; identity: string; isLogged: boolean }[];
  readonly publications: readonly Publication[];
  /** The name of the feed's publication, which need not exist. */
  readonly publicationName: string;
  /** Whether that publication reports the table's changes under the table's own name. */
  readonly isPublished: boolean;
  readonly role: { readonly name: string; readonly mayReplicate: boolean };
}

/**
 * Some members are only compared. The `version` of a part changes when it is rewritten, truncated, moved or
 * attached again, that of a publication when its options are set, and the `oid` of a member or schema when it
 * is added again.
 *
 * The `labels` and `attributes` determine the text of enums and composites, however deep in domains, arrays
 * and ranges. Their `xmin` also shows a change that was undone between two reads, while rows may have been
 * streamed.
 */
const CATALOG = `
  WITH RECURSIVE
    parts(oid) AS (SELECT $1::regclass::oid UNION SELECT relid FROM pg_partition_tree($1::regclass)),
    family(oid) AS (TABLE parts UNION SELECT relid FROM pg_partition_ancestors($1::regclass)),
    types(oid) AS (
      SELECT atttypid FROM pg_attribute WHERE attrelid = $1::regclass AND attnum > 0
      UNION
      SELECT used.oid FROM types JOIN pg_type t USING (oid), LATERAL (
        VALUES (t.typbasetype), (t.typelem)
        UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = t.typrelid AND attnum > 0
        UNION ALL SELECT rngsubtype FROM pg_range WHERE t.oid IN (rngtypid, rngmultitypid)) used(oid)),
    publications AS (
      SELECT p.*, p.xmin AS version, puballtables
        OR EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid IN (TABLE family))
        OR EXISTS (
          SELECT FROM pg_publication_namespace JOIN pg_class c ON relnamespace = pnnspid
          WHERE pnpubid = p.oid AND c.oid IN (TABLE family)) AS has_table
      FROM pg_publication p)
  SELECT json_build_object(
    'oid', c.oid::int8,
    'name', format('%I.%I', n.nspname, c.relname),
    'kind', c.relkind,
    'replicatesGenerated', current_setting('server_version_num')::int >= 180000,
    'hasRowSecurity', row_security_active(c.oid),
    'hasHeirs', c.relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid),
    'isSubscribed', EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid IN (TABLE family)),
    'columns', (
      SELECT json_agg(json_build_object(
        'name', attname, 'generated', attgenerated, 'number', attnum, 'type', atttypid) ORDER BY attnum)
      FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
    'labels', ARRAY(SELECT (oid, xmin)::text FROM pg_enum WHERE enumtypid IN (TABLE types) ORDER BY oid),
    'attributes', ARRAY(
      SELECT (attrelid, attnum, a.xmin)::text FROM pg_type t JOIN pg_attribute a ON attrelid = typrelid
      WHERE t.oid = ANY (ARRAY(TABLE types)) ORDER BY attrelid, attnum),
    'uniqueKeys', (
      SELECT json_agg(ARRAY(
        SELECT (SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = indkey[i])
        FROM generate_series(0, indnkeyatts - 1) i) ORDER BY indexrelid)
      FROM pg_index WHERE indrelid = c.oid AND indisunique AND indisvalid AND indpred IS NULL),
    'parts', (
      SELECT json_agg(json_build_object(
        'name', (pg_identify_object(p.tableoid, p.oid, 0)).identity, 'identity', p.relreplident,
        'oid', p.oid::int8, 'version', p.xmin, 'isLogged', p.relpersistence = 'p' AND p.relkind <> 'f') ORDER BY p.oid)
      FROM pg_class p WHERE p.oid IN (TABLE parts)),
    'publications', ARRAY(
      SELECT json_build_object(
        'name', quote_ident(pubname), 'version', version, 'includesTable', has_table, 'isViaRoot', pubviaroot,
        'hasAllActions', pubinsert AND pubupdate AND pubdelete AND pubtruncate,
        'needsIdentity', pubupdate OR pubdelete,
        'hasStoredColumns', to_jsonb(p) @> '{"pubgencols": "s"}',
        'schemas', ARRAY(SELECT oid FROM pg_publication_namespace WHERE pnpubid = p.oid ORDER BY oid),
        'members', ARRAY(
          SELECT json_build_object(
            'oid', r.oid, 'name', (pg_identify_object(c.tableoid, prrelid, 0)).identity,
            'hasColumnList', prattrs IS NOT NULL, 'hasRowFilter', prqual IS NOT NULL)
          FROM pg_publication_rel r WHERE prpubid = p.oid AND prrelid IN (TABLE family) ORDER BY r.oid))
      FROM publications p WHERE has_table OR pubname = $2::text ORDER BY p.oid),
    'publicationName', quote_ident($2),
    'isPublished', EXISTS (
      SELECT FROM pg_publication_tables WHERE pubname = $2 AND schemaname = n.nspname AND tablename = c.relname),
    'role', (
      SELECT json_build_object('name', quote_ident(rolname), 'mayReplicate', rolsuper OR rolreplication)
      FROM pg_roles WHERE rolname = session_user)
  ) AS catalog
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = $1::regclass`;

/**
 * Returns the JSON of a {@link Catalog}. It differs after a change of columns, types, storage, partitions or
 * publications.
 */
export async function readCatalog(
  client: Client,
  { table, publication }: { readonly table: readonly string[]; readonly publication: string },
): Promise<string> {
  return (await client.query(CATALOG, [quotedName(table), publication])).rows[0].catalog;
}

const WITHOUT_IDENTITY = `
  SELECT c.oid::regclass AS name
  FROM pg_get_publication_tables($1) t,
    LATERAL (SELECT t.relid UNION SELECT relid FROM pg_partition_tree(t.relid)) part(oid)
    JOIN pg_class c USING (oid)
  WHERE relkind = 'r' AND relreplident <> 'f' AND NOT EXISTS (
    SELECT FROM pg_index WHERE indrelid = c.oid AND indimmediate
      AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END)
  ORDER BY c.oid LIMIT 1`;

/** Returns the name of a table of a publication that has no replica identity, or null. */
export async function findTableWithoutIdentity(client: Client, publication: string): Promise<string | null> {
  return (await client.query(WITHOUT_IDENTITY, [publication])).rows[0]?.name ?? null;
}
