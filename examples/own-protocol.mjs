// A small protocol from the primitives alone. An elected leader disperses a confidential batch, a quorum certifies
// that it is available, and only then is it opened. Four parties run in one process, and one of them is Byzantine.
// A real network also needs timeouts and a locking rule between views. Run after `npm run build`.
import { bls, hash, slices, vrf } from 'concordat/crypto';

const domain = 'example.org/sealed-batches/1';
const bytes = (text) => new TextEncoder().encode(text);

// Each party publishes its public keys. Only then is the seed drawn, so that nobody can choose a lucky key.
const parties = [0, 1, 2, 3].map(() => ({ signing: bls.generateKeyPair(), leading: vrf.generateKeyPair() }));
const members = parties.map(({ signing: { publicKey, possession } }) => ({ publicKey, possession }));
const committee = await bls.createCommittee({ domain, members });
const publicKeys = parties.map(({ leading }) => leading.publicKey);
let election = vrf.startElection({ domain, publicKeys, seed: crypto.getRandomValues(new Uint8Array(32)) });

// The Byzantine party is silent as a leader, and otherwise sends garbage.
const byzantine = election.leader;
const sent = (message, party) => (party === byzantine ? message.toReversed() : message);

// A proposal is bound to the state of the election, so it cannot be replayed in another round or view.
const terms = () => ({ domain, context: election.toBytes(), receivers: parties.length });
const statement = ({ header }, next) => hash(domain, election.toBytes(), next.seed, header);

function propose(batch) {
  const proof = election.prove(parties[election.leader].leading.secretKey);
  return { proof, ...slices.disperse(terms(), bytes(batch)) };
}

// A party votes only if the proposal is the leader's and its own slice is valid.
function vote(party, { proof, header }, slice) {
  const next = election.next(proof);
  if (!next || !slices.check(terms(), header, party, slice)) return [];
  return [sent(committee.vote(parties[party].signing.secretKey, statement({ header }, next)), party)];
}

for (const batch of ['Ada bids 120', 'Grace bids 135', 'Edsger bids 128']) {
  if (election.leader === byzantine) {
    console.log(`round ${election.round}: party ${byzantine} is silent and is skipped`);
    election = election.skip();
  }
  const proposal = propose(batch);
  const votes = proposal.slices.flatMap((slice, party) => vote(party, proposal, slice));
  const next = election.next(proposal.proof);
  const certificate = committee.certify(statement(proposal, next), votes);

  // Parties release their slices once they have verified the certificate. Two honest signers hold enough.
  const signers = committee.signersOf(statement(proposal, next), certificate);
  if (!signers) throw new Error('the proposal has no quorum');
  const opened = slices.reconstruct(terms(), proposal.header, proposal.slices.map(sent));
  console.log(`round ${election.round}: "${new TextDecoder().decode(opened)}", certified by ${signers}`);
  election = next;
}
