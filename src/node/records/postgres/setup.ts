/**
 * The statements that prepare a table for a feed.
 *
 * A feed needs `REPLICA IDENTITY FULL`. Otherwise an update omits long values that it did not touch, and the
 * old row that `where` is applied to. PostgreSQL accepts that setting on any table, but then refuses every
 * `UPDATE` and `DELETE` if some publication leaves out a column. The statements are therefore given only if
 * the table stays writable.
 */

import type { Catalog, Publication } from './catalog.js';

const BLOCKS_WRITES = 'blocks every UPDATE and DELETE under REPLICA IDENTITY FULL';

/** One thing that a setup lacks, with the statements that supply it. */
interface Step {
  readonly reason: string;
  readonly statements: readonly string[];
}

/** Returns why the table cannot be followed yet, with the remedy, or null if it is set up. */
export function setupProblem(catalog: Catalog): string | null {
  const { publications, publicationName, role } = catalog;
  const own = publications.find(({ name }) => name === publicationName);
  const obstacle = findObstacle(catalog, own);
  if (obstacle) {
    const undo = catalog.parts.some(({ identity }) => identity === 'f')
      ? ". If writes fail already, restore the table's former replica identity"
      : '';
    return `${obstacle}, which ${BLOCKS_WRITES}, so this table cannot have a feed: remove "publication" to read it whole${undo}`;
  }
  // Publishing more actions could block writes to the publication's other tables.
  if (own && !own.hasAllActions) {
    return [
      `the publication ${own.name} must publish insert, update, delete and truncate.`,
      'Set "publication" to a new name, and run `concordat node check` for the SQL that creates it',
    ].join(' ');
  }
  const repairs = own ? [...repairSteps(catalog, own)] : [];
  const steps = [...identitySteps(catalog), ...(own ? repairs : [creationStep(catalog)])];
  if (steps.length === 0) {
    return catalog.isPublished ? null : `${publicationName} publishes only a parent. Use a new publication`;
  }
  // An ALTER TABLE that waits for its lock holds up all later queries, so it must give up soon.
  const statements = [
    'BEGIN',
    "SET LOCAL lock_timeout = '2s'",
    ...steps.flatMap((step) => step.statements),
    'COMMIT',
  ];
  // Hosted servers grant this right in other ways, so its lack alone is left for the server to report.
  if (!role.mayReplicate) statements.push(`ALTER ROLE ${role.name} REPLICATION`);
  // The catalog does not show who subscribes, and a repair may send them columns or rows that were withheld.
  const caution =
    repairs.length > 0
      ? '. If the publication has other subscribers, name a new one instead, because this changes what they receive'
      : '';
  return `${steps.map(({ reason }) => reason).join('; ')}${caution}. Run: ${statements.join('; ')};`;
}

const mustPublishStored = ({ replicatesGenerated, columns }: Catalog): boolean =>
  replicatesGenerated && columns.some(({ generated }) => generated === 's');

/**
 * Returns a cause of blocked writes that the feed may not remove. Other publications have their own
 * subscribers.
 */
function findObstacle(catalog: Catalog, own: Publication | undefined): string | null {
  const virtual = catalog.columns.find(({ generated }) => generated === 'v');
  if (virtual) return `the virtual column ${JSON.stringify(virtual.name)} cannot be published`;
  for (const other of catalog.publications) {
    if (other === own || !other.needsIdentity) continue;
    if (other.members.some(({ hasColumnList }) => hasColumnList)) {
      return `the publication ${other.name} has a column list`;
    }
    if (mustPublishStored(catalog) && !other.hasStoredColumns) {
      return `the publication ${other.name} omits generated columns`;
    }
  }
  return null;
}

function identitySteps({ parts }: Catalog): Step[] {
  const statements = parts
    .filter(({ identity }) => identity !== 'f')
    .map(({ name }) => `ALTER TABLE ${name} REPLICA IDENTITY FULL`);
  return statements.length > 0 ? [{ reason: 'a feed needs whole rows', statements }] : [];
}

function creationStep(catalog: Catalog): Step {
  const { name, publicationName } = catalog;
  const options = ['publish_via_partition_root = true'];
  if (mustPublishStored(catalog)) options.push('publish_generated_columns = stored');
  return {
    reason: `the publication ${publicationName} does not exist`,
    statements: [`CREATE PUBLICATION ${publicationName} FOR TABLE ${name} WITH (${options.join(', ')})`],
  };
}

function* repairSteps(catalog: Catalog, publication: Publication): Generator<Step> {
  const step = (reason: string, ...changes: string[]): Step => ({
    reason: `the publication ${publication.name} ${reason}`,
    statements: changes.map((change) => `ALTER PUBLICATION ${publication.name} ${change}`),
  });
  for (const { name, hasColumnList, hasRowFilter } of publication.members) {
    const addAgain = [`DROP TABLE ${name}`, `ADD TABLE ${name}`];
    if (hasColumnList) yield step(`has a column list, which ${BLOCKS_WRITES}`, ...addAgain);
    else if (hasRowFilter) {
      yield step('has a row filter, which a whole read ignores (use "where")', ...addAgain);
    }
  }
  if (mustPublishStored(catalog) && !publication.hasStoredColumns) {
    yield step(`omits generated columns, which ${BLOCKS_WRITES}`, 'SET (publish_generated_columns = stored)');
  }
  if (catalog.kind === 'p' && !publication.isViaRoot) {
    yield step('must publish partitions as one table', 'SET (publish_via_partition_root = true)');
  }
  if (!publication.includesTable) yield step('must include the table', `ADD TABLE ${catalog.name}`);
}
