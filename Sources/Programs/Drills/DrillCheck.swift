internal import Platform
internal import ProgramKit

/// The check that a drill's nodes have converged.
struct DrillCheck {
  /// The timeout for the nodes to converge.
  static let timeoutMilliseconds = 60_000

  /// The nodes' API URLs, in order.
  let endpoints: [String]
  var credentials = APICredentials()

  /// Waits until all nodes report the same durable lanes and rows. Returns `nil` after
  /// `milliseconds`. Checks at least once.
  func waitUntilEqual(milliseconds: Int) -> (state: NodeState, atMilliseconds: Int)? {
    let nodes = endpoints.map { credentials.client(polling: $0, milliseconds: 2_000) }
    let deadline = SystemClock.milliseconds + milliseconds
    while true {
      let states = nodes.compactMap { NodeState(querying: $0) }.filter(\.isSynced)
      if states.count == nodes.count, states.allSatisfy({ $0.agrees(with: states[0]) }) {
        return (states[0], SystemClock.milliseconds)
      }
      guard SystemClock.milliseconds < deadline else { return nil }
      SystemClock.pause(milliseconds: 10)
    }
  }
}
