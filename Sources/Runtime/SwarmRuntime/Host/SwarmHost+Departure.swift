internal import Wire
internal import CoreKit
internal import MemoryCore
internal import Configuration
internal import ControlCore
internal import GossipCore
internal import NodeCore
internal import Primitives
internal import Records

/// The state of a node that was told of its imminent removal from the cluster.
struct WriteFence {
  /// The time after which the removal is presumed abandoned.
  static let lifetime = TimeSpan.seconds(30)

  var end = Instant.origin
  /// The head of the node's lane when its memories were last checked.
  var head: UInt64?
  /// Whether the node has confirmed the handover, so that even requests in flight must fail.
  var isConfirmed = false
  /// The hidden answers that other members can reveal.
  var recoverable: Set<HiddenAnswer> = []
  /// Whether a request for the members' escrows is in flight.
  var isQueryingEscrows = false
}

/// The fencing of writes at a node that leaves the cluster, since no peer would replicate them.
extension SwarmHost {
  package var isLeavingCluster: Bool {
    let localNode = configuration.node
    let isFenced = moment.instant < fence.end
    return node.withMachine {
      if $0.control.isDeparting(localNode) { return true }
      return isFenced && $0.control.desiredRole(of: localNode) == .edge
    }
  }

  var hasConfirmedDeparture: Bool { fence.isConfirmed && isLeavingCluster }

  /// Fences an edge node, and returns whether other members hold all that it has acknowledged. It
  /// starts the checks that take time, so the caller retries.
  func prepareForRemoval() -> Bool {
    let localNode = configuration.node
    let members = MemoryReplicator.view(of: self).members
    guard let memories, members.contains(where: { $0.node == localNode && $0.isEdge }) else {
      return false
    }
    if moment.instant >= fence.end { fence = WriteFence() }
    fence.end = moment.instant + WriteFence.lifetime
    guard !fence.isQueryingEscrows, let answers = machine.hiddenAnswers else { return false }
    let unconfirmed = HiddenAnswerBatch(answers.filter { !fence.recoverable.contains($0) })
    guard unconfirmed.answers.isEmpty else {
      queryEscrows(of: unconfirmed)
      return false
    }
    let peers = members.filter { $0.isReachable && !$0.isEdge }.map(\.node)
    guard let head = machine.ownHead(replicatedToAnyOf: peers) else { return false }
    if fence.head != head {
      fence.head = head
      memories.invalidateStatus()
    }
    guard memories.isHandedOver else { return false }
    fence.isConfirmed = true
    return true
  }

  /// Asks all members for their escrows, and records the answers that they can reveal.
  private func queryEscrows(of batch: HiddenAnswerBatch) {
    fence.isQueryingEscrows = true
    memories?.broadcast(.escrows, batch.encoded, until: moment.instant + .seconds(1)) {
      [weak self] responses in
      guard let self else { return }
      fence.isQueryingEscrows = false
      for (index, answer) in batch.answers.enumerated() {
        let thresholds = responses.values.compactMap { $0.dropFirst(index).first }
        if HiddenAnswer.isRecoverable(thresholds) { fence.recoverable.insert(answer) }
      }
    }
  }
}
