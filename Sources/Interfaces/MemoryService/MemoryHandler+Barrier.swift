internal import Records
internal import ServiceKit
internal import SwarmBackend

private struct BarrierView: DescribedObject {
  let position: SwarmPosition

  static var title: String? { "ReadBarrier" }
  static let properties: [Property<BarrierView>] = [
    Property("position", note: "The consistency token to send with later reads.") { $0.position }
  ]
}

extension Endpoint<MemoryHandler> {
  static let barrier = Endpoint(
    "refreshMemories", .init(.post, "/v1/memories/refresh", sdk: "memories.refresh"),
    "Waits until this node has every write that a reachable host has acknowledged, and every"
      + " quorum write.",
    .agent, policy: .read(of: .swarm).needing(.memory).ofThisNode,
    problems: [.noQuorum, .notReady],
    MemoryHandler.refresh)
}

extension MemoryHandler {
  /// Continues once the engine sees every `quorum` write that was acknowledged before the request.
  func catchUp() throws(APIProblem) -> Deferred<Void> { try backend.catchUp(context) }

  fileprivate func refresh() throws(APIProblem) -> Deferred<BarrierView> {
    let memories = try memoryBackend()
    let reached: Deferred<SwarmPosition?> = .later { done in
      memories.catchUp(until: context.deadline) { done(.success($0)) }
    }
    return try reached.map { reached throws(APIProblem) in
      guard var position = reached else {
        throw APIProblem(
          backend.hasQuorum ? .notReady : .noQuorum,
          "this node could not catch up with a majority of the hosts; try another",
          retryAfterSeconds: 1, causes: [.alone, .noQuorum])
      }
      position.join(context.position)
      return BarrierView(position: position)
    }
  }
}
