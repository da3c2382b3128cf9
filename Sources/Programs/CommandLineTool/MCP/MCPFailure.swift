internal import JSONText

/// The failed attempts of one request, from which the bridge reports that no node has served it.
struct MCPFailure {
  /// The cause of the last attempt that got no JSON-RPC response.
  private(set) var reason = ""
  private var refusal: JSONValue?
  private var hasUnknownAttempt = false

  /// Records a tool error. The lack of a quorum says more than a later node's other trouble.
  mutating func record(_ response: JSONValue) {
    if !lacksQuorum { refusal = response }
  }

  /// Records an attempt without a JSON-RPC response; `isUnknown` if it may have taken effect.
  mutating func record(_ reason: String, isUnknown: Bool) {
    self.reason = reason
    if isUnknown { hasUnknownAttempt = true }
  }

  /// The tool error for the client; `nil` if no node has sent one.
  var response: JSONValue? {
    guard let refusal, var problem, hasUnknownAttempt || lacksQuorum else { return refusal }
    var detail = problem["detail"]?.string ?? ""
    if hasUnknownAttempt {
      // The refusal says that nothing was written, which is true only of its own attempt.
      problem = [
        "type": "/problems/outcome-unknown", "title": "Outcome unknown", "status": .number(504),
      ]
      detail = "one node did not confirm the call, and the others cannot serve it; a write may have"
      detail += " been applied, so check before you repeat it"
    }
    if lacksQuorum {
      detail += "; to work without a quorum, start the bridge with --consistency local"
    }
    let result = refusal["result"]?.merging([
      "content": [["type": "text", "text": .string(detail)]],
      "structuredContent": problem.merging(["detail": .string(detail)]),
    ])
    return refusal.merging(["result": result])
  }

  private var problem: JSONValue? { refusal?["result"]?["structuredContent"] }

  private var lacksQuorum: Bool { problem?["type"] == "/problems/no-quorum" }
}
