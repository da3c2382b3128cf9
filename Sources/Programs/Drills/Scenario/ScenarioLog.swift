internal import Histories
internal import JSONText
internal import Platform

/// The outcomes that the clients of a scenario have seen.
struct ScenarioLog: Sendable {
  /// Part of the refusal of a node whose disk is full.
  static let diskFullText = "is full; try another node"

  /// The nodes that have refused their last connection.
  var down: Set<Int> = []
  /// The nodes that have lost their data, and so may not know an agent or a collection yet.
  var emptied: Set<Int> = []
  typealias Read = (path: String, text: String)

  /// A write to a lane that was acknowledged.
  struct LaneWrite: Sendable {
    let tier: WriteTier
    /// The operation ids that the node returned.
    let operations: [String]
    let node: Int?
    let call: UInt64
    /// A read whose response must contain a text, unless later writes may replace this one.
    let read: Read?
  }

  /// The history of control plane operations.
  var history = History()
  /// All writes to lanes and to the control plane, regardless of outcome.
  var attempts: [WriteAttempt] = []
  /// The acknowledged writes to lanes.
  var acknowledged: [LaneWrite] = []
  /// Responses that no fault explains; any of them fails the drill.
  var unexpected: [String] = []

  /// Records a write to a lane that has just ended; returns the response if it was acknowledged.
  mutating func record(
    _ result: NodeSelector.Outcome, _ tier: WriteTier, call: UInt64, node: Int?,
    expecting expected: Read? = nil
  )
    -> JSONValue?
  {
    let (outcome, reply): (WriteAttempt.Outcome, JSONValue?) =
      switch result {
      case .response(let response): read(response, tier, node: node, call: call, expected)
      case .refused: (.refused, nil)
      case .unknown: (.unknown, nil)
      }
    let respondedAt = outcome == .unknown ? nil : SystemClock.nanoseconds
    attempts.append(
      WriteAttempt(tier: tier, call: call, returned: respondedAt, outcome: outcome, node: node))
    return reply
  }

  private mutating func read(
    _ response: NodeConnection.Response, _ tier: WriteTier, node: Int?, call: UInt64,
    _ expected: Read?
  ) -> (
    WriteAttempt.Outcome, JSONValue?
  ) {
    let text = String(decoding: response.body.prefix(300), as: UTF8.self)
    switch response.status {
    case 200, 201:
      // An acknowledgement is JSON; anything else is reported below.
      let json = try? JSONValue.parse(response.body)
      let reached = json?["consistency"]?["reached"]?.string
      let operations = json?["operations"]?.array?.compactMap(\.string) ?? []
      // Every level includes `local`.
      let hasReachedTier = tier == .local ? reached != nil : reached == tier.rawValue
      if hasReachedTier, !operations.isEmpty {
        let question = json?["deadline"] == nil ? nil : json?["id"]?.string
        acknowledged.append(
          LaneWrite(
            tier: tier, operations: operations, node: node, call: call,
            read: question.map { ("/v1/questions/\($0)", $0) } ?? expected))
        return (.acknowledged, json)
      }
    case 421, 503: return (.refused, nil)
    case 500 where text.contains(Self.diskFullText): return (.refused, nil)
    case 401, 404: if let node, emptied.contains(node) { return (.refused, nil) }
    case 504: return (.unknown, nil)
    case 409 where text.contains("record-full"): return (.refused, nil)
    // open set: HTTP statuses
    default: break
    }
    unexpected.append("a write returned \(response.status): \(text)")
    return (.unknown, nil)
  }
}
