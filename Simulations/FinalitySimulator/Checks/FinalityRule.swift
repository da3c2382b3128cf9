package import Primitives

/// An invariant of every run with at most f Byzantine validators.
package enum FinalityRule: String, CaseIterable, Sendable {
  /// No two honest nodes have different final blocks at a height.
  case agreement
  /// No view is finalized and nullified, and at most one block of a view is notarized.
  case exclusiveCertificates
  /// A certificate holds the signatures of a quorum of different validators.
  case certificateValidity
  /// Honest validators notarize blocks of the view's leader only.
  case leadership
  /// A notarized block skips only views that were nullified.
  case justification
  /// An honest key signs one block per view, and never both to nullify and to finalize.
  case voteExclusivity
  /// Unless every quorum needs it, an honest validator signs nothing more in a view in which it
  /// voted before losing its journal.
  case abstention
  /// Final blocks follow each other without gaps.
  case hashChain
  /// Equal heights have equal roots.
  case execution
  /// A durable final block is never lost.
  case monotoneFloor
  /// Evidence names no honest validator.
  case evidenceIsTrue
  /// Equivocating validators are reported.
  case evidenceIsFound
  /// Blocks become final once the network is stable.
  case growth
  /// Idle nodes send only status messages.
  case quiescence
  /// A node whose execution diverges halts and reports it.
  case divergenceIsFound
  /// A node that detects more than f Byzantine validators halts and reports it.
  case breachIsFound
  /// The engine's own invariants.
  case engine
  /// The same seed produces the same run.
  case determinism

  /// The rules that cannot hold with more than f Byzantine validators.
  static let safetyRules: [FinalityRule] = [
    .agreement, .exclusiveCertificates, .justification, .execution,
  ]
}

/// A violation of a rule.
package struct FinalityViolation: Hashable, Sendable, CustomStringConvertible {
  package let rule: FinalityRule
  /// The virtual time of the violation.
  package let instant: Instant
  /// The offending observation.
  package let detail: String

  package var description: String {
    "\(rule.rawValue) at \(instant.nanoseconds / 1_000_000) ms: \(detail)"
  }
}
