-- Applies the file in `incoming` to the mirror. The loaders run this inside their transaction.
INSERT INTO mirror SELECT part, -1 FROM step WHERE part NOT IN (SELECT part FROM mirror);

-- This violates NOT NULL unless the file continues from the mirror's epoch, or is a whole table that is no older.
UPDATE mirror SET epoch = (
  SELECT step.epoch FROM step WHERE since = mirror.epoch OR (since IS NULL AND step.epoch >= mirror.epoch)
) WHERE part IN (SELECT part FROM step);

-- A whole table does not say why it lacks a key.
UPDATE accounts SET is_undecided = true WHERE part IN (SELECT part FROM step WHERE since IS NULL);

DELETE FROM accounts WHERE account IN (SELECT account FROM incoming WHERE "#change" = 'removed');

INSERT INTO accounts
SELECT account, owner, balance, "#unresolved", "#change" IS NOT DISTINCT FROM 'undecided', part
FROM incoming, step WHERE "#change" IS DISTINCT FROM 'removed'
ON CONFLICT (account) DO UPDATE SET
  owner = excluded.owner, balance = excluded.balance,
  unresolved = excluded.unresolved, is_undecided = excluded.is_undecided, part = excluded.part;

DELETE FROM incoming;
DELETE FROM step;
