internal import SwarmBackend
internal import ControlCore
internal import Primitives
internal import Records
internal import ServiceKit

/// Handover of a member's memories before its removal.
///
/// An edge replicates no space and moves what it stores to the nodes that do. So a live member
/// becomes an edge first, and is removed when it reports that nothing is left.
extension ControlHandler {
  private static var handoverPollInterval: TimeSpan { .milliseconds(100) }

  /// Waits until a member can be removed without losing memories. `isEdge` means that this request
  /// has already made it an edge.
  func awaitHandover(of node: NodeID, isEdge: Bool, isRemoval: Bool) throws(APIProblem) -> Deferred<
    Void
  > {
    let role = backend.members.first { $0.node == node }?.role
    // If the member is not an edge despite `isEdge`, the command was a replay and changed nothing.
    guard let memories = plane.memories, role != nil, !isEdge || role == "edge" else {
      return .now(())
    }
    let state: Deferred<HandoverState> = .later { done in
      memories.handover(of: node, isRemoval: isRemoval, until: context.deadline) {
        done(.success($0))
      }
    }
    return try state.then { state throws(APIProblem) in
      switch state {
      case .complete: return .now(())
      case .pending where role != "edge":
        let commandID: Identifier<ControlIdempotency>? = context.commandID.map {
          RequestContext.identifier(for: "handover", scope: $0.bytes, kind: 4)
        }
        return try submit(
          .setMember(node, role: .edge), commandID: commandID, until: context.deadline
        ).then {
          _ throws(APIProblem) in try awaitHandover(of: node, isEdge: true, isRemoval: isRemoval)
        }
      case .pending, .unknown:
        return try pollAgain(
          node, isEdge: isEdge, isRemoval: isRemoval, hasResponded: state == .pending)
      }
    }
  }

  private func pollAgain(
    _ node: NodeID, isEdge: Bool, isRemoval: Bool, hasResponded: Bool
  ) throws(APIProblem) -> Deferred<Void> {
    let next = clock.now + Self.handoverPollInterval
    guard next + Self.handoverPollInterval < context.deadline else {
      let state =
        hasResponded
        ? "the node is now an edge node and is still handing over its memories, or holds hidden"
          + " answers that need it until their questions close"
        : "the node is considered alive but has not reported whether it handed over its memories"
      throw APIProblem(
        .notReady,
        "\(state); retry on any node, or stop the node to proceed without them",
        retryAfterSeconds: 1)
    }
    let delay: Deferred<Void> = .later { done in
      clock.wait(for: .control, until: next) {
        Void?.none
      } completion: { _ in
        done(.success(()))
      }
    }
    return try delay.then { _ throws(APIProblem) in
      try awaitHandover(of: node, isEdge: isEdge, isRemoval: isRemoval)
    }
  }
}
