package import JSONText

/// What a node says of its lanes and rows (`GET /v1/status`).
package struct NodeState: Equatable, Sendable {
  /// How many bundles of each lane it has applied.
  package let frontier: [JSONMember]
  /// How many of each are on its disk.
  package let synced: [JSONMember]
  /// Operations over all lanes.
  package let operations: Int64
  /// The root over all lanes.
  package let lanesRoot: String
  /// The digest of all rows.
  package let rowsDigest: String

  /// Reads an answer; `nil` when it is another one.
  package init?(_ status: JSONValue) {
    guard let frontier = status["frontier"]?.object, let operations = status["operations"]?.integer,
      let lanesRoot = status["lanesRoot"]?.string, let rowsDigest = status["rowsDigest"]?.string
    else { return nil }
    self.frontier = frontier
    synced = status["syncedFrontier"]?.object ?? []
    self.operations = operations
    self.lanesRoot = lanesRoot
    self.rowsDigest = rowsDigest
  }

  /// Asks a node; `nil` when it does not answer in time, as one that is gone or starting.
  package init?(asking node: APIClient) {
    guard let answer = try? node.get("/v1/status") else { return nil }
    self.init(answer)
  }

  /// Bundles over all lanes.
  package var bundles: Int64 { frontier.reduce(0) { $0 + ($1.value.integer ?? 0) } }

  /// Whether all that is applied is on the node's disk.
  package var isSynced: Bool { frontier == synced }

  /// Whether two nodes hold the same.
  package func agrees(with other: NodeState) -> Bool {
    bundles == other.bundles && lanesRoot == other.lanesRoot && rowsDigest == other.rowsDigest
  }

  /// How many bundles of `target` a frontier lacks.
  package static func missing(_ frontier: [JSONMember], of target: [JSONMember]) -> Int64 {
    target.reduce(0) { sum, lane in
      let number = frontier.first { $0.key == lane.key }?.value.integer ?? 0
      return sum + max(0, (lane.value.integer ?? 0) - number)
    }
  }
}

/// Reads from every node of a cluster what it holds, and waits where one is late.
package struct NodeInspection {
  private let nodes: [APIClient]

  /// Makes a client for each node.
  package init(
    _ endpoints: [String], isCancelled: @escaping @Sendable () -> Bool = { false }
  ) {
    nodes = endpoints.map {
      APIClient(endpoints: [$0], retryPolicy: .faultTolerant, isCancelled: isCancelled)
    }
  }

  /// Reads from one node and no other.
  package func get(_ path: String, at place: Int) throws -> JSONValue {
    try nodes[place].get(path)
  }

  /// Reads what one node holds.
  package func state(_ place: Int) throws -> NodeState {
    guard let state = NodeState(try get("/v1/status", at: place)) else {
      throw WorkFailure(
        "the status request to node \(place + 1)",
        lacks: "frontier, operations, lanesRoot or rowsDigest")
    }
    return state
  }

  /// Reads the states of all nodes until they are equal, or time is up.
  package func states() throws -> [NodeState] {
    var backoff = Backoff(milliseconds: 20_000)
    while true {
      let states = try nodes.indices.map(state)
      if states.allSatisfy({ $0.agrees(with: states[0]) }) || !backoff.wait() { return states }
    }
  }
}
