internal import Primitives
internal import Records

/// The proposal, votes and certificates of one view.
struct ViewState: Sendable {
  /// The votes of one kind: at most one of each validator.
  struct Tally: Sendable {
    private(set) var votes: [Vote] = []

    func vote(of signer: UInt16) -> Vote? { votes.first { $0.signer == signer } }

    /// Adds a vote; its signer must not have one yet.
    mutating func insert(_ vote: Vote) { votes.append(vote) }

    mutating func remove(_ signer: UInt16) { votes.removeAll { $0.signer == signer } }

    /// Builds a certificate from the `quorum` lowest-indexed validators that voted for `hash`.
    func certificate(for hash: Digest, quorum: Int) -> Certificate? {
      let matches = votes.filter { $0.statement.hash == hash }.sorted { $0.signer < $1.signer }
      guard matches.count >= quorum, let statement = matches.first?.statement else { return nil }
      let quorumVotes = matches.prefix(quorum)
      return Certificate(
        statement: statement, signers: quorumVotes.map(\.signer),
        signatures: quorumVotes.map(\.signature))
    }
  }

  /// The first proposal received from the leader.
  var proposal: Proposal?
  /// Whether the leader signed two blocks.
  var leaderEquivocated = false

  var notarizes = Tally()
  var nullifies = Tally()
  var finalizes = Tally()

  var notarization: Certificate?
  var nullification: Certificate?
  var finalization: Certificate?

  /// Whether this node has requested a body to propose.
  var isBodyRequested = false
  /// Whether any proposal or vote was seen in this view.
  var isActive = false

  var certificates: [Certificate] {
    [notarization, nullification, finalization].compactMap(\.self)
  }
}
