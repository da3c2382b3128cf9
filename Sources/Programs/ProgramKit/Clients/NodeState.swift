package import JSONText

/// A node's summary of its lanes and rows (`GET /v1/status`).
package struct NodeState: Equatable, Sendable {
  /// The number of applied bundles per lane.
  package let frontier: [JSONMember]
  /// The number of durable bundles per lane.
  package let syncedFrontier: [JSONMember]
  /// Operations over all lanes.
  package let operations: Int64
  /// The root over all lanes.
  package let lanesRoot: String
  /// The digest of all rows.
  package let rowsDigest: String

  /// Parses a status response; `nil` if it is invalid.
  package init?(_ status: JSONValue) {
    guard let frontier = status["frontier"]?.object, let operations = status["operations"]?.integer,
      let lanesRoot = status["lanesRoot"]?.string, let rowsDigest = status["rowsDigest"]?.string
    else { return nil }
    self.frontier = frontier
    syncedFrontier = status["syncedFrontier"]?.object ?? []
    self.operations = operations
    self.lanesRoot = lanesRoot
    self.rowsDigest = rowsDigest
  }

  /// Queries a node; `nil` if it does not respond in time, such as when it is down or starting.
  package init?(querying node: APIClient) {
    guard let response = try? node.get("/v1/status") else { return nil }
    self.init(response)
  }

  /// Bundles over all lanes.
  package var bundles: Int64 { frontier.reduce(0) { $0 + ($1.value.integer ?? 0) } }

  /// Whether every applied bundle is durable.
  package var isSynced: Bool { frontier == syncedFrontier }

  /// Whether two nodes have the same data.
  package func agrees(with other: NodeState) -> Bool {
    bundles == other.bundles && lanesRoot == other.lanesRoot && rowsDigest == other.rowsDigest
  }

  /// Returns the number of bundles in `target` that `frontier` lacks.
  package static func missing(_ frontier: [JSONMember], of target: [JSONMember]) -> Int64 {
    target.reduce(0) { sum, lane in
      let number = frontier.first { $0.key == lane.key }?.value.integer ?? 0
      return sum + max(0, (lane.value.integer ?? 0) - number)
    }
  }
}

/// A reader of every node's state, which waits for lagging nodes.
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

  /// Reads from one node, without failover.
  package func get(_ path: String, at index: Int) throws -> JSONValue {
    try nodes[index].get(path)
  }

  /// Reads one node's state.
  package func state(_ index: Int) throws -> NodeState {
    guard let state = NodeState(try get("/v1/status", at: index)) else {
      throw WorkFailure(
        "the status request to node \(index + 1)",
        lacks: "frontier, operations, lanesRoot or rowsDigest")
    }
    return state
  }

  /// Polls the states of all nodes until they are equal or the timeout expires.
  package func states() throws -> [NodeState] {
    var backoff = Backoff(milliseconds: 20_000)
    while true {
      let states = try nodes.indices.map(state)
      if states.allSatisfy({ $0.agrees(with: states[0]) }) || !backoff.wait() { return states }
    }
  }
}
