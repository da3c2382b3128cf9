internal import SwarmState
internal import ControlCore
internal import BFTCore
internal import NodeCore
internal import Records
internal import ServiceKit

/// Operator-facing reports of a lost vote journal.
extension SwarmHost {
  /// Describes what the node is waiting for while it does not know in which views it may have
  /// voted.
  func lostVotesReason(_ engine: BFT) -> String {
    guard
      max(engine.validators.count, node.swarmRecord?.hosts.count ?? 0) > 1 || !engine.isValidator
    else {
      return "this node lost its vote journal and knows no other validator: a cluster of one node "
        + "must be restored from a backup"
    }
    let (count, needed) = engine.recoveryReplies
    return "this node lost its vote journal, and \(count) of the \(needed) other validators that "
      + "it needs have reported which views are in doubt"
  }

  /// The condition of a node that knows which views are in doubt and has not recovered yet.
  var abstention: ConditionFinding? {
    guard let engine = machine.finality?.engine, engine.isRecovering, !engine.isQueryingPeers else {
      return nil
    }
    let reason = engine.lastDoubtfulView.map {
      "this node lost its vote journal and abstains through view \($0); it recovers once it "
        + "executes a block of that view or a later one; view \(engine.finalized.view) is final"
    }
    return (.abstaining, reason)
  }

  /// Whether this node had a copy of the swarm, lost it, and has received none from a peer.
  package var hasLostItsCopy: Bool {
    guard isOpen, withMachine({ $0.tables.counts.agents == 0 }) else { return false }
    guard let engine = machine.finality?.engine else { return false }
    return engine.isRecovering && engine.finalized.height == 0
  }
}
