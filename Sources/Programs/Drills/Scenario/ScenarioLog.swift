internal import Histories
internal import JSONText

/// The outcomes that the clients of a scenario have seen.
struct ScenarioLog: Sendable {
  /// Part of the refusal of a node whose disk is full.
  static let diskFullText = "is full; try another node"

  /// A read that must show an acknowledged write.
  struct Read: Sendable {
    let path: String
    let text: String
    /// For a list of answers: the agent whose answer must have `text` as its content.
    var author: String?

    /// Whether a response shows the write.
    func isShown(in response: String) throws -> Bool {
      guard let author else { return response.contains(text) }
      let answers = try JSONValue.parse(Array(response.utf8))["answers"]?.array ?? []
      return answers.contains { $0["agent"]?.string == author && $0["content"]?.string == text }
    }
  }

  /// A write to a lane that was acknowledged.
  struct LaneWrite: Sendable {
    let tier: WriteTier
    /// The operation ids that the node returned.
    let operations: [String]
    /// The node that acknowledged it.
    let node: Int?
    let call: UInt64
    /// A read whose response must contain a text, unless later writes may replace this one.
    let read: Read?
    /// The question that it asked, and the time of the acknowledgement.
    var question: (id: String, acknowledgedAt: UInt64)?

    /// Whether it must outlast the last loss of data at each node.
    func mustSurvive(_ dataLosses: [Int: UInt64]) -> Bool {
      guard tier == .local, let node, let lastDataLoss = dataLosses[node] else { return true }
      return call > lastDataLoss
    }
  }

  /// The nodes that have lost their data or join later, and so may not know an agent or a
  /// collection yet.
  var emptied: Set<Int> = []
  /// The history of control plane operations.
  var history = History()
  /// The calls that write to lanes or to the control plane, each with its retries. One has no node
  /// if its outcome says nothing about the cluster's availability.
  var attempts: [WriteAttempt] = []
  /// The attempts beyond the first of each call, other than those for locks and streams.
  var retryCount = 0
  /// The times that a client has left its node, and another has served it.
  var failoverCount = 0
  /// The acknowledged writes to lanes.
  var acknowledged: [LaneWrite] = []
  /// The `local` writes of clients that follow the failover rule.
  var localWrites: [WriteAttempt] = []
  /// The texts of the questions that were sent again after an attempt of unknown outcome.
  var retriedQuestions: Set<String> = []
  /// The state of each follower of the event stream.
  var followers: [FollowerRecord] = []
  /// Responses that no fault explains; any of them fails the drill.
  var unexpected: [String] = []

  /// Records a write to a lane; returns the response if it was acknowledged.
  mutating func record(
    _ call: AgentCall, _ tier: WriteTier, expecting read: Read? = nil
  ) -> JSONValue? {
    let reply = acknowledgement(of: call, tier, read)
    let isDeclined = isDeclined(call)
    var outcome: WriteAttempt.Outcome = call.hasUnknownAttempt ? .unknown : .refused
    if reply != nil {
      outcome = .acknowledged
    } else if !isDeclined, !Self.isUnavailable(call) {
      unexpected.append("a write returned \(call.summary)")
      outcome = .unknown
    }
    attempts.append(
      WriteAttempt(
        tier: tier, call: call.start, returned: call.end, outcome: outcome,
        node: isDeclined || call.isInterrupted ? nil : call.node))
    return reply
  }

  /// Whether a call has ended because no node could serve it.
  static func isUnavailable(_ call: AgentCall) -> Bool {
    guard let status = call.response?.status else { return true }
    return meansUnavailable(status: status, text: call.summary)
  }

  /// Whether a fault can explain an error response.
  static func meansUnavailable(status: Int, text: String) -> Bool {
    status == 500 ? text.contains(diskFullText) : [421, 503, 504].contains(status)
  }

  /// Whether a node has refused a write for a reason that the scenario explains, and that the
  /// client does not retry.
  private func isDeclined(_ call: AgentCall) -> Bool {
    guard let status = call.response?.status, let node = call.node else { return false }
    if status == 409 { return call.summary.contains("record-full") }
    return [401, 404].contains(status) && emptied.contains(node)
  }

  /// Records and returns a response that acknowledges a write at its level.
  private mutating func acknowledgement(
    of call: AgentCall, _ tier: WriteTier, _ read: Read?
  ) -> JSONValue? {
    // An acknowledgement is JSON; the caller reports anything else.
    guard let response = call.response, [200, 201].contains(response.status),
      let json = try? JSONValue.parse(response.body)
    else { return nil }
    let reached = json["consistency"]?["reached"]?.string
    let operations = json["operations"]?.array?.compactMap(\.string) ?? []
    // Every level includes `local`.
    let hasReachedTier = tier == .local ? reached != nil : reached == tier.rawValue
    guard hasReachedTier, !operations.isEmpty else { return nil }
    let question = json["deadline"] == nil ? nil : json["id"]?.string
    acknowledged.append(
      LaneWrite(
        tier: tier, operations: operations, node: call.node, call: call.start,
        read: question.map { Read(path: "/v1/questions/\($0)", text: $0) } ?? read,
        question: question.map { ($0, call.end) }))
    return json
  }
}
