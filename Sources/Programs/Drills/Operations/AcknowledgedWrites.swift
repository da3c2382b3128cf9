internal import Platform
internal import ProgramKit

/// The writes acknowledged to the clients of `drill operations`. This record outlives a restore.
struct AcknowledgedWrites: Sendable {
  /// The concurrent readers of one node. It delays each refusal of a revoked token by 250 ms, for
  /// which a single reader would wait longer with every episode.
  private static let readersMax = 16

  /// The questions with hidden answers that are still open.
  var hiddenQuestions: [String] = []
  /// Expectations that every member has met once.
  private(set) var verified: [Expectation] = []
  /// The expectations of the current episode.
  private(set) var recent: [Expectation] = []
  /// The number of times that a disk or the entire cluster was lost.
  private(set) var losses = 0
  private var lossesAtRestore = 0
  /// Responses under load that no fault explains.
  var unexplained: [String] = []

  /// Records an expectation, unless a disk or the cluster was lost after its write began. Such a
  /// write, or one that it depends on, may not have survived the loss.
  mutating func record(_ expectation: Expectation, lossesAtStart: Int) {
    let isLocal = expectation.level == .local
    guard lossesAtStart >= (isLocal ? losses : lossesAtRestore) else { return }
    recent.append(expectation)
  }

  /// Drops a node's recent `local` writes, which do not survive the loss of its disk.
  mutating func loseDisk(of node: Int) {
    recent.removeAll { $0.node == node && $0.level == .local }
    losses += 1
  }

  /// Drops all recent expectations except those that the backup must contain.
  mutating func loseCluster(keeping backedUp: [Expectation]) {
    recent = backedUp
    losses += 1
    lossesAtRestore = losses
  }

  /// Marks the recent expectations as met by every member.
  mutating func endEpisode() {
    verified += recent
    recent = []
  }

  /// Polls one node until it meets all expectations or the timeout expires. Returns the remaining
  /// violations.
  static func violations(
    of expectations: [Expectation], at member: OperationsClients.Member, milliseconds: Int,
    isCancelled: @escaping @Sendable () -> Bool
  ) -> [String] {
    let readerCount = min(readersMax, expectations.count)
    let violations = Lock([[String]](repeating: [], count: readerCount))
    Threads.forEach(readerCount, threads: readerCount) { reader in
      let start = reader * expectations.count / readerCount
      let end = (reader + 1) * expectations.count / readerCount
      let remaining = poll(
        Array(expectations[start..<end]), at: member, milliseconds: milliseconds,
        isCancelled: isCancelled)
      violations.withLock { $0[reader] = remaining }
    }
    return violations.withLock { Array($0.joined()) }
  }

  private static func poll(
    _ expectations: [Expectation], at member: OperationsClients.Member, milliseconds: Int,
    isCancelled: () -> Bool
  ) -> [String] {
    var backoff = Backoff(milliseconds: milliseconds)
    var pending = expectations
    while true {
      var violations: [String] = []
      // One connection at a time: most expectations share a token with their neighbours.
      var reader: (token: String, client: APIClient)?
      pending = pending.filter { expectation in
        guard !isCancelled() else { return false }
        let token = expectation.token ?? member.operatorToken
        let client =
          reader.flatMap { $0.token == token ? $0.client : nil }
          ?? APIClient(endpoints: [member.endpoint], token: token).workingLocally()
        reader = (token, client)
        guard let violation = expectation.violation(client) else { return false }
        violations.append(violation)
        return true
      }
      if pending.isEmpty || !backoff.wait() { return violations }
    }
  }
}
