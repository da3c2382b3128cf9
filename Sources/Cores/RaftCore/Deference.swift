internal import Primitives

/// A pre-candidate's state in giving way to a better one: a peer with a longer log, or with an
/// equal log and a lower ID.
///
/// Ranks keep pre-votes apart only while the timeouts cover the round trip. After a sudden rise in
/// delay they overlap, all are granted, and the candidates would split the vote. A pre-candidate
/// gives way only once, so a better one that is deaf or dies cannot prevent an election.
enum Deference: Equatable, Sendable {
  /// No pre-vote was requested in this term, so every rival's is ahead of this member's.
  case unneeded
  /// Pre-votes of this member may be in flight.
  case possible
  /// A better pre-candidate was last granted its pre-vote at this time.
  case due(grantedAt: Instant)
  /// This member has a pre-vote quorum, and waits for the better one's vote request.
  case waiting
  /// The wait was in vain, so the next quorum starts a campaign.
  case expired

  /// Records the start of a pre-vote round.
  mutating func recordRound() {
    switch self {
    case .unneeded: self = .possible
    case .waiting: self = .expired
    case .possible, .due, .expired: break
    }
  }

  /// Records that a better pre-candidate was granted its pre-vote.
  mutating func recordRival(at now: Instant) {
    switch self {
    case .possible, .due: self = .due(grantedAt: now)
    case .unneeded, .waiting, .expired: break
    }
  }

  /// Records a pre-vote quorum. A rival that has not asked within `window` is presumed dead.
  mutating func recordQuorum(at now: Instant, window: TimeSpan) {
    if case .due(let grantedAt) = self, now < grantedAt + window { self = .waiting }
  }

  /// Records a message of the leader, which ends the election.
  mutating func recordLeaderContact() {
    if self != .unneeded { self = .possible }
  }
}
