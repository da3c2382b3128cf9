internal import Histories

/// The outcomes that the clients of a scenario have seen.
struct ScenarioBooks: Sendable {
  /// A write to a lane that was acknowledged.
  struct LaneWrite: Sendable {
    let tier: WriteTier
    /// The operations that the node named.
    let operations: [String]
  }

  /// The operations on the control state.
  var history = History()
  /// Writes to lanes, of every outcome.
  var attempts: [WriteAttempt] = []
  /// Those that were acknowledged.
  var acknowledged: [LaneWrite] = []
  /// Responses that no fault explains; any of them fails the drill.
  var unexpected: [String] = []

  /// Writes to lanes and to the control state.
  var allAttempts: [WriteAttempt] { attempts + history.records.compactMap { WriteAttempt($0) } }
}
