internal import SwarmBackend
internal import HandlerKit
internal import ServiceKit
internal import Records
internal import Primitives

extension Endpoint<LedgerHandler> {
  static let path = Endpoint(
    "getOperationPath", .init(.get, "/v1/operations/{operationId}/path", sdk: "ledger.path"),
    "Returns when, and from which peer, each node received a recent write.", .open, .ledger,
    policy: .read(of: .swarm),
    problems: [.notFound, .notReady], LedgerHandler.getPath)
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
    let operation = try context.operationID()
    let ledger = try finalLedger()
    return try deferredRead { ledger.hops(of: operation.bundle, completion: $0) }.map {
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
