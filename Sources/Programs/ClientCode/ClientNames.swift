internal import JSONText

/// The names and descriptions of the SDKs' resources. Names that were released stay.
enum ClientNames {
  /// The docstring of each resource's group of methods.
  private static let summaries = [
    "agents": "Register agents, manage their API keys and read their track records.",
    "questions": "Ask, close and resolve questions, and read their outcomes.",
    "answers": "Submit and list answers.",
    "debate": "Critique, revise and vote on answers in a debate.",
    "collections": "Define collections of records and their conflict policies.",
    "records": "Read and write CRDTs: registers, counters and sets.",
    "memories": "Store and search memories.",
    "spaces": "Manage memory spaces and their access lists.",
    "panels": "Define panels of agents, and wait for their tasks.",
    "consultations": "Ask a panel, read the result and its receipt, and answer as a member.",
    "keys": "Read and write the linearizable key-value store.",
    "leases": "Grant, renew and revoke leases.",
    "locks": "Acquire and release distributed locks.",
    "ledger": "Read finalized blocks, receipts and proofs.",
    "members": "Manage cluster membership and Raft leadership.",
    "sessions": "Create and revoke short-lived tokens.",
    "settings": "Read and change cluster settings.",
    "webhooks": "Deliver events to a URL.",
    "swarms": "Create, scale, move, peer and terminate swarms.",
    "queue": "Send messages to other swarms, and claim and settle received ones.",
    "node": "Read the health, status and metrics of a node.",
  ]

  /// Sections of the reference that are not named after their resource.
  private static let titles = [
    "keys": "Key-value store", "watch": "Key-value store", "settings": "Cluster settings",
    "status": "Node",
  ]

  /// Optional fields that may also be passed by position, after the required ones. The fields of
  /// `registerAgent` were released as required positional arguments.
  static let positional: [String: [String]] = [
    "registerAgent": ["description", "platform"], "remember": ["text"], "consult": ["text"],
  ]

  /// Error kinds that no operation lists. The empty string marks a response that no node sent.
  static let otherErrorKinds = [
    "", "about:blank", "closed", "compacted", "inconclusive", "lock-lost", "verification-failure",
    "invalid-receipt", "method-not-allowed", "no-decision", "outcome-timeout", "unreachable",
  ]

  /// Operations whose idempotency key only the same node recognizes, so clients must not retry them
  /// on another one. They are sent without a key.
  static let keyedPerNode: Set<String> = ["createTicket", "transferLeadership"]

  /// Returns an operation's resource and method names from its `x-sdk-name`. The defaults are the
  /// first path segment and the first word of `operationId`, or the whole ID if that word is in
  /// use.
  static func sdkName(
    of operation: JSONValue, at template: String, in resources: [ClientResource]
  ) -> (resource: String, name: String) {
    if let parts = operation["x-sdk-name"]?.string?.split(separator: "."), parts.count == 2 {
      return (String(parts[0]), String(parts[1]))
    }
    let operation = operation["operationId"]?.string ?? ""
    let parts = template.split(separator: "/").filter { $0 != "v1" }
    let word = parts.first.map { $0.filter(\.isLetter) } ?? ""
    let resource = parts.count > 0 && template.hasPrefix("/v1/") ? word : "node"
    let verb = String(operation.prefix { !$0.isUppercase })
    let usedNames = resources.first { $0.name == resource }?.operations.map(\.name) ?? []
    return (resource, usedNames.contains(verb) ? operation : verb)
  }

  /// One sentence about a resource.
  static func summary(of resource: String) -> String {
    summaries[resource] ?? "The endpoints under /v1/\(resource)."
  }

  /// The section of the reference that lists a resource.
  static func title(of resource: String) -> String {
    titles[resource] ?? resource.capitalizedFirst
  }

  /// Whether a path parameter spans several segments, including their slashes.
  static func spansSegments(_ template: String, _ parameter: String) -> Bool {
    template == "/v1/proofs/row/{table}/{key}" && parameter == "key"
  }
}
