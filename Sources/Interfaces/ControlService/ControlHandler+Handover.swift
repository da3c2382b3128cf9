internal import ControlCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit

/// Letting a member hand over its memories before it leaves.
///
/// An edge replicates no space and moves what it stores to the nodes that do. So a live member
/// becomes an edge first, and is removed when it reports that nothing is left.
extension ControlHandler {
  private static var handoverPause: TimeSpan { .milliseconds(100) }

  /// Waits until a member can leave without taking memories with it. `isEdge` says that this
  /// request has already made it an edge.
  func awaitHandover(of node: NodeID, isEdge: Bool) throws(APIProblem) -> Deferred<Void> {
    let role = backend.members.first { $0.node == node }?.role
    // If it is no edge although it was made one, the command was a replay and changed nothing.
    guard let memories = plane.memories, role != nil, !isEdge || role == "edge" else {
      return .now(())
    }
    let state: Deferred<HandoverState> = .later { done in
      memories.handover(of: node, until: context.deadline) { done(.success($0)) }
    }
    return try state.then { state throws(APIProblem) in
      switch state {
      case .complete: return .now(())
      case .unsupported:
        throw APIProblem(
          .notReady,
          "the node is the only replica of a space, and handover on removal requires version"
            + " \(ProtocolVersion.firstRelease(supporting: SpaceKey.protocolVersion)) on all nodes; upgrade them, or"
            + " make it an edge node and wait until its memories are fully replicated",
          pauseSeconds: 60)
      case .pending where role != "edge":
        let name: Identifier<ControlIdempotency>? = context.commandName.map {
          RequestContext.identifier(for: "handover", scope: $0.bytes, kind: 4)
        }
        return try submit(.setMember(node, role: .edge), named: name, until: context.deadline).then
        {
          _ throws(APIProblem) in try awaitHandover(of: node, isEdge: true)
        }
      case .pending, .unknown:
        return try askAgain(node, isEdge: isEdge, hasAnswered: state == .pending)
      }
    }
  }

  private func askAgain(
    _ node: NodeID, isEdge: Bool, hasAnswered: Bool
  ) throws(APIProblem) -> Deferred<Void> {
    let next = clock.now + Self.handoverPause
    guard next + Self.handoverPause < context.deadline else {
      let state =
        hasAnswered
        ? "the node is now an edge node and is still handing over its memories"
        : "the node is considered alive but has not reported whether it handed over its memories"
      throw APIProblem(
        .notReady,
        "\(state); retry on any node, or stop the node to proceed without them",
        pauseSeconds: 1)
    }
    let pause: Deferred<Void> = .later { done in
      clock.wait(for: .control, until: next) {
        Void?.none
      } completion: { _ in
        done(.success(()))
      }
    }
    return try pause.then { _ throws(APIProblem) in try awaitHandover(of: node, isEdge: isEdge) }
  }
}
