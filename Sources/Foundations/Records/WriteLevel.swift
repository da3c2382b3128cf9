/// The consistency level that a write must reach before it is acknowledged.
package enum WriteLevel: String, CaseIterable, Comparable, Sendable {
  /// Durable on the node that accepted it: survives a process crash.
  case local
  /// Durable on a majority of voters: survives the loss of any minority, including power loss.
  case quorum
  /// Executed below a cut that a quorum of validators finalized: safe while fewer than a third of
  /// them are Byzantine.
  case final

  /// The level's code in signed messages, which also orders the levels.
  package var number: UInt8 {
    switch self {
    case .local: 1
    case .quorum: 2
    case .final: 3
    }
  }

  package static func < (left: WriteLevel, right: WriteLevel) -> Bool {
    left.number < right.number
  }
}
