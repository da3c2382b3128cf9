internal import ControlCore
internal import Primitives
internal import Records

/// The state of the Raft checkers: the canonical log and each term's leader.
struct RaftCheckerState {
  /// The index after which the log begins; above 0 in a restored cluster.
  var base: UInt64 = 0
  /// The entries after `base`, as first applied by any node.
  var entries: [RaftEntry] = []
  /// An upper bound on the term in which each entry was committed.
  var commitTerms: [UInt64] = []
  /// The leader of each term, for election safety.
  var leaders: [UInt64: Int] = [:]
  /// The committed configurations, with the time at which each was first applied.
  var configurations: [(since: Instant, configuration: RaftConfiguration)] = []
  /// The time of the last acknowledged command.
  var lastConfirmed: Instant?
  var longestGap = TimeSpan.zero
  /// The results that control plane clients observed.
  var statistics = Verdict.Commands()
  /// The earliest allowed expiry of each lease period.
  var earliestExpiries: [LeasePeriod: Instant] = [:]
  /// The candidate that each member voted for in each term.
  var ballots: [World.Ballot: RaftID] = [:]
  /// The disks that were wiped.
  var lostDisks: [SimulatedControlDisk] = []
  /// Every entry appended to any log, by index; one per term.
  var loggedEntries: [[LoggedEntry]] = []

  /// Returns an entry's offset in `entries`, `commitTerms` and `loggedEntries`.
  func offset(of entry: RaftEntry) -> Int { Int(entry.index - base - 1) }

  /// A lease from one renewal to the next.
  struct LeasePeriod: Hashable {
    let lease: LeaseID
    let renewals: UInt64
  }

  /// An entry as first appended to any log.
  struct LoggedEntry {
    let entry: RaftEntry
    /// The term of the entry before it.
    let previousTerm: UInt64
  }
}
