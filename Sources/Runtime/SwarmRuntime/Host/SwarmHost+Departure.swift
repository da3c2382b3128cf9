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
    let holders = members.filter { $0.isReachable && $0.node != localNode }.map(\.node)
    guard machine.canRecoverAnswers(by: holders, members: members.map(\.node)),
      let head = machine.ownHead(replicatedToAnyOf: peers)
    else {
      return false
    }
    if exchange(&fence.head, with: head) != head { memories.invalidateStatus() }
    guard memories.isHandedOver else { return false }
    fence.isConfirmed = true
    return true
  }
}
