package import JSONText

/// A node's summary of its lanes and rows (`GET /v1/status`).
package struct NodeState: ResponseDecodable, Equatable, Sendable {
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

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    frontier = try Self.frontier(from: decoder.field("frontier"))
    syncedFrontier = try Self.frontier(from: decoder.field("syncedFrontier"))
    operations = try decoder.field("operations")
    lanesRoot = try decoder.field("lanesRoot")
    rowsDigest = try decoder.field("rowsDigest")
  }

  /// Queries a node; `nil` if it does not respond in time, such as when it is down or starting, or
  /// if the response is malformed.
  package init?(querying node: APIClient) {
    // Callers poll, and fail by their own deadline.
    guard let state = try? NodeState(from: node.read("/v1/status")) else { return nil }
    self = state
  }

  private static func frontier(from decoder: ResponseDecoder) throws(MalformedResponse)
    -> [JSONMember]
  {
    let lanes = try decoder.require(decoder.json.object, "an object")
    let areCounts = lanes.allSatisfy { $0.value.integer != nil }
    return try decoder.require(areCounts ? lanes : nil, "an object of integers")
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
    let request = "the status request to node \(index + 1)"
    return try NodeState(from: ResponseDecoder(get("/v1/status", at: index), to: request))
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
