package import ServiceKit
package import Records
internal import Primitives
internal import Operations

extension Endpoint<LedgerHandler> {
  static let path = Endpoint(
    "getOperationPath", .init(.get, "/v1/operations/{operationId}/path", sdk: "ledger.path"),
    "Returns when, and from which peer, each node received a recent write.", .open, .ledger,
    policy: .read(of: .swarm),
    problems: [.notFound, .notReady], LedgerHandler.getPath)
}

/// The arrival of a bundle at one node.
package struct Hop: DescribedObject, Sendable {
  let node: NodeID
  /// The sender; `nil` at the node that wrote it.
  package let from: NodeID?
  /// The cluster's time according to the receiver.
  package let milliseconds: UInt64

  package init(node: NodeID, from: NodeID?, milliseconds: UInt64) {
    (self.node, self.from, self.milliseconds) = (node, from, milliseconds)
  }

  package static var title: String? { "Hop" }
  package static let properties: [Property<Hop>] = [
    Property("node") { $0.node },
    Property("from", note: "The sender; null at the node that accepted the write.") { $0.from },
    Property("at", note: "The time of arrival, by the receiver's clock.") {
      Timestamp($0.milliseconds)
    },
  ]
}

private struct PropagationPath: DescribedObject {
  let operation: OperationID
  let hops: [Hop]

  static var title: String? { "PropagationPath" }
  static let properties: [Property<PropagationPath>] = [
    Property("operation") { $0.operation },
    Property("hops", note: "The reachable nodes that recorded it: the origin, then by time.") {
      $0.hops
    },
  ]
}

extension LedgerHandler {
  fileprivate func getPath() throws(APIProblem) -> Deferred<PropagationPath> {
    let (operation, ledger) = try (context.operationID(), finalLedger())
    try backend.requireRules(RetentionOperation.rules, "paths are available")
    return try found { ledger.hops(of: operation.bundle, completion: $0) }.map {
      hops throws(APIProblem) in
      guard !hops.isEmpty else {
        throw APIProblem(
          .notFound,
          "no reachable node recorded this write; each keeps its last 65536 bundles, until a"
            + " restart"
        )
      }
      let order = { (hop: Hop) in (hop.from == nil ? 0 : hop.milliseconds, hop.node) }
      return PropagationPath(operation: operation, hops: hops.sorted { order($0) < order($1) })
    }
  }
}
