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
  var isAsking = false
}

/// The fencing of writes at a node that leaves the cluster, since no peer would replicate them.
extension SwarmHost {
  package var isLeavingCluster: Bool {
    let (localNode, isFenced) = (configuration.node, moment.instant < fence.end)
    return node.withMachine {
      $0.control.isDeparting(localNode)
        || isFenced && $0.control.desiredRole(of: localNode) == .edge
    }
  }

  var hasConfirmedDeparture: Bool { fence.isConfirmed && isLeavingCluster }

  /// Fences an edge node, and returns whether other members hold all that it has acknowledged.
  func prepareForRemoval() -> Bool {
    let (localNode, members) = (configuration.node, MemoryReplicator.view(of: self).members)
    guard let memories, members.contains(where: { $0.node == localNode && $0.isEdge }) else {
      return false
    }
    if moment.instant >= fence.end { fence = WriteFence() }
    fence.end = moment.instant + WriteFence.lifetime
    let peers = members.filter { $0.isReachable && !$0.isEdge }.map(\.node)
    guard canOthersRevealAnswers(),
      let head = machine.ownHead(replicatedToAnyOf: peers)
    else {
      return false
    }
    if exchange(&fence.head, with: head) != head { memories.invalidateStatus() }
    guard memories.isHandedOver else { return false }
    fence.isConfirmed = true
    return true
  }

  /// Whether no hidden answer needs this node. Otherwise it asks the members, for the next call.
  private func canOthersRevealAnswers() -> Bool {
    guard protocolVersion >= ChangeTerms.protocolVersion else { return true }
    guard !fence.isAsking, let answers = machine.hiddenAnswers else { return false }
    let batch = HiddenAnswerBatch(answers.filter { !fence.recoverable.contains($0) })
    guard !batch.answers.isEmpty else { return true }
    fence.isAsking = true
    memories?.broadcast(.escrows, batch.encoded, until: moment.instant + .seconds(1)) {
      [weak self] responses in
      self?.fence.isAsking = false
      for (index, answer) in batch.answers.enumerated()
      where HiddenAnswer.isRecoverable(responses.values.compactMap { $0.dropFirst(index).first }) {
        self?.fence.recoverable.insert(answer)
      }
    }
    return false
  }
}
