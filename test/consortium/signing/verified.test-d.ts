import { it } from 'vitest';
import {
  type Ballot,
  isCommit,
  type QuorumCertificate,
  type TimeoutCertificate,
  type VerifiedCertificate,
  verifyCertificate,
  verifyTimeoutCertificate,
} from '../../../src/consortium/consensus/certificate.js';
import type { ConsensusApplication, Timeout } from '../../../src/consortium/consensus/host.js';
import type { TimeoutCollector } from '../../../src/consortium/consensus/pacemaker.js';
import type { Safety } from '../../../src/consortium/consensus/safety.js';
import type { Checkpoint } from '../../../src/extensions/replication/core/engine/engine.js';
import type { LinearCheckpoints } from '../../../src/extensions/replication/core/linear/checkpoints.js';
import type { LinearContext } from '../../../src/extensions/replication/core/linear/context.js';
import type { PbftCheckpoints } from '../../../src/extensions/replication/core/pbft/checkpoints.js';
import type { SignedNewView } from '../../../src/extensions/replication/core/pbft/messages.js';
import { checkNewView } from '../../../src/extensions/replication/core/pbft/new-view.js';
import type {
  PbftCertificate,
  PbftCommittee,
  PbftVote,
} from '../../../src/extensions/replication/core/pbft/statements.js';
import type { PbftWal } from '../../../src/extensions/replication/core/pbft/wal.js';
import type { AgreedSlices } from '../../../src/protocol/model/draft/draft.js';
import type { SliceStore } from '../../../src/protocol/steps/escrow/slice-store.js';

/** Stands for any value of a type, such as one that was decoded from a message. */
declare function given<T>(): T;

declare const safety: Safety;
declare const context: LinearContext;
declare const certificate: QuorumCertificate;
declare const committee: PbftCommittee;
declare const wal: PbftWal;

it('consensus locks, commits and decides only on a verified certificate', () => {
  const application = given<ConsensusApplication>();
  // @ts-expect-error: the signatures have not been verified.
  safety.updateLock(certificate);
  // @ts-expect-error: the signatures have not been verified.
  safety.commit(certificate);
  // @ts-expect-error: the signatures have not been verified.
  application.decided(certificate);
  // @ts-expect-error: the signatures have not been verified.
  given<TimeoutCollector>().add(0, { ...given<Timeout>(), certificate });
  if (!verifyCertificate(context.voters, context, certificate)) return;
  safety.updateLock(certificate);
  safety.commit(certificate);
  // @ts-expect-error: it may be a prepare certificate.
  application.decided(certificate);
  if (isCommit(certificate)) application.decided(certificate);
  given<TimeoutCollector>().add(0, { ...given<Timeout>(), certificate });
  // @ts-expect-error: a changed copy is no longer verified.
  safety.commit({ ...certificate, epoch: 1 });
});

it('the key of the escrow is revealed only against a verified commit certificate', () => {
  const [slices, digest, agreed] = given<[SliceStore, Uint8Array, AgreedSlices]>();
  const verified = given<VerifiedCertificate>();
  // @ts-expect-error: it may be a prepare certificate.
  slices.reveal(verified, digest, agreed);
  // @ts-expect-error: a changed copy is no longer verified.
  slices.reveal({ ...verified, phase: 'commit' }, digest, agreed);
  if (isCommit(verified)) slices.reveal(verified, digest, agreed);
});

it('consensus enters a view and votes in it only on a verified timeout certificate', () => {
  const proof = given<TimeoutCertificate>();
  // @ts-expect-error: the signatures have not been verified.
  safety.enter(proof);
  // @ts-expect-error: the signatures have not been verified.
  safety.prepare(given<Ballot>(), proof);
  if (!verifyTimeoutCertificate(context.voters, context, proof)) return;
  safety.enter(proof);
  safety.prepare(given<Ballot>(), proof);
});

it('the linear engine keeps only verified decisions and checkpoints', () => {
  const checkpoints = given<LinearCheckpoints>();
  const checkpoint = given<Checkpoint>();
  // @ts-expect-error: the signatures have not been verified.
  context.write({ type: 'decided', certificate, block: null });
  // @ts-expect-error: the signatures have not been verified.
  checkpoints.stabilize(checkpoint);
  if (context.verify(certificate)) context.write({ type: 'decided', certificate, block: null });
  if (checkpoints.verify(checkpoint)) checkpoints.stabilize(checkpoint);
});

it('PBFT keeps only verified decisions and checkpoints', () => {
  const statement = given<PbftCertificate>();
  const checkpoints = given<PbftCheckpoints>();
  // @ts-expect-error: the signatures have not been verified.
  wal.write({ type: 'decided', statement, payload: null });
  // @ts-expect-error: the signatures have not been verified.
  checkpoints.onCertified(statement);
  if (committee.verifyCertificate(statement, 'commit'))
    wal.write({ type: 'decided', statement, payload: null });
  if (committee.verifyCertificate(statement, 'checkpoint')) checkpoints.onCertified(statement);
});

it('PBFT builds a certificate only from verified votes', () => {
  const vote = given<PbftVote>();
  // @ts-expect-error: the signatures have not been verified.
  committee.certify(vote, new Map([[0, vote]]));
  if (committee.isSigned(vote)) committee.certify(vote, new Map([[0, vote]]));
});

it('PBFT enters a view only on a verified new-view message', () => {
  const message = given<SignedNewView>();
  // @ts-expect-error: the signatures have not been verified.
  wal.write({ type: 'entered', newView: message });
  const newView = checkNewView(message, committee, 200);
  if (typeof newView !== 'string') wal.write({ type: 'entered', newView });
});
