internal import JSONText
internal import Platform
internal import ProgramKit

/// Asks the nodes of a drill what they hold.
struct DrillCheck {
  /// How long nodes may take to become equal before the drill stops waiting, in milliseconds.
  static let patienceMilliseconds = 60_000

  /// Where the nodes are, in order.
  let endpoints: [String]
  var credentials = APICredentials()

  /// Waits until every node says the same of its lanes and rows, all of it durable; `nil` when that
  /// takes longer than `milliseconds`. Looks once at least.
  func waitUntilEqual(milliseconds: Int) -> (state: NodeState, atMilliseconds: Int)? {
    let nodes = endpoints.map { credentials.client(lookingAt: $0, milliseconds: 2_000) }
    let deadline = SystemClock.milliseconds + milliseconds
    while true {
      let states = nodes.compactMap { NodeState(asking: $0) }.filter(\.isSynced)
      if states.count == nodes.count, states.allSatisfy({ $0.agrees(with: states[0]) }) {
        return (states[0], SystemClock.milliseconds)
      }
      guard SystemClock.milliseconds < deadline else { return nil }
      SystemClock.pause(milliseconds: 10)
    }
  }

  /// The ids of all questions that a node lists.
  static func questions(_ reader: APIClient) throws -> Set<String> {
    var asked: Set<String> = []
    try reader.forEachPage(of: "questions", at: "/v1/questions") { page in
      asked.formUnion(page.compactMap { $0["id"]?.string })
      return true
    }
    return asked
  }

  /// For each node, how many of the confirmed questions it does not show.
  func missing(questions: [String]) throws -> [Int] {
    try Threads.map(endpoints) { endpoint in
      let asked = try DrillCheck.questions(APIClient(endpoints: [endpoint]))
      return questions.count { !asked.contains($0) }
    }
  }
}
