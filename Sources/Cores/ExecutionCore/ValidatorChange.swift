internal import Primitives
package import Records

/// An operator's proposed change to the validator set, with its validation.
///
/// Execution applies whatever a quorum consents to. This check keeps operators from consenting to a
/// change that would be refused or deferred to a later epoch.
package struct ValidatorChange: Hashable, Sendable {
  /// The nodes to add, sorted.
  package let added: [NodeID]
  /// The validators to remove, sorted.
  package let removed: [NodeID]

  /// Accepts both lists in any order.
  package init(added: [NodeID], removed: [NodeID]) {
    self.added = added.sorted()
    self.removed = removed.sorted()
  }

  /// The reason a change would not take effect as proposed.
  package enum Fault: Error, Hashable, Sendable {
    /// The change adds and removes no node.
    case empty
    /// A node is listed twice.
    case repeated(NodeID)
    /// A node to add is already a validator or is joining.
    case present(NodeID, ValidatorStatus)
    /// A node to remove is not a validator or is already leaving.
    case absent(NodeID, ValidatorStatus?)
    /// The change adds or removes more nodes than one epoch allows.
    case tooMany(Int, atMost: Int, of: Int)
    /// Too few validators would remain.
    case tooFew(Int)
    /// The set would exceed its maximum size.
    case full(Int)
    /// Pending changes would defer this node to a later epoch.
    case late(NodeID)
  }

  /// Returns the rotation that follows an epoch with the validators `set`, if a quorum consents.
  /// `statuses` lists every node's status, sorted by node.
  package func rotation(
    after set: ValidatorSet, _ statuses: [(node: NodeID, status: ValidatorStatus)],
    minimum: Int = ExecutionLimits.validatorsMin, under version: UInt16
  ) throws(Fault) -> ValidatorRotation {
    try checkNodes(statuses)
    for (nodes, maximum) in [
      (added, ValidatorRotation.joinsMax(after: set, under: version)),
      (removed, ValidatorRotation.countMax(after: set)),
    ] where nodes.count > maximum {
      throw .tooMany(nodes.count, atMost: maximum, of: set.count)
    }
    let count = set.count + added.count - removed.count
    guard removed.isEmpty || count >= minimum else { throw .tooFew(count) }
    guard count <= ValidatorSet.countMax else { throw .full(count) }
    var changed = SortedMap<NodeID, ValidatorStatus>()
    for (node, status) in statuses { changed[node] = status }
    for node in added { changed[node] = .joining }
    for node in removed where changed[node] == .active { changed[node] = .leaving }
    let rotation = ValidatorRotation(
      after: set, changed.entries.map { ($0.key, $0.value) }, minimum: minimum, under: version)
    if let deferred = added.first(where: { !rotation.joining.contains($0) })
      ?? removed.first(where: { !rotation.leaving.contains($0) })
    {
      throw .late(deferred)
    }
    return rotation
  }

  private func checkNodes(
    _ statuses: [(node: NodeID, status: ValidatorStatus)]
  ) throws(Fault) {
    let all = (added + removed).sorted()
    guard !all.isEmpty else { throw .empty }
    for (node, next) in zip(all, all.dropFirst()) where node == next { throw .repeated(node) }
    func status(of node: NodeID) -> ValidatorStatus? { statuses.first { $0.node == node }?.status }
    for node in added {
      if let status = status(of: node), status != .left { throw .present(node, status) }
    }
    for node in removed {
      let status = status(of: node)
      guard status == .active || status == .jailed else { throw .absent(node, status) }
    }
  }
}

extension ValidatorChange.Fault: CustomStringConvertible {
  package var description: String {
    switch self {
    case .empty: "nothing to change: specify nodes to add or remove"
    case .repeated(let node): "\(node.key.hexadecimal) is listed twice"
    case .present(let node, let status):
      switch status {
      case .active, .left: "\(node.key.hexadecimal) is already a validator"
      case .jailed: "\(node.key.hexadecimal) equivocated and has not left yet"
      case .joining: "\(node.key.hexadecimal) becomes a validator when the epoch ends"
      case .leaving: "\(node.key.hexadecimal) is a validator until the epoch ends"
      }
    case .absent(let node, let status):
      switch status {
      case .leaving: "\(node.key.hexadecimal) is already leaving when the epoch ends"
      case .joining: "\(node.key.hexadecimal) becomes a validator only when the epoch ends"
      case .active, .jailed, .left, nil: "\(node.key.hexadecimal) is not a validator"
      }
    case .tooMany(let count, let maximum, let all):
      "\(count) at once are too many: with \(all) validators, one change can add \(maximum) and "
        + "remove \(maximum)"
    case .tooFew(let count):
      "\(count) validators would remain, and the minimum is "
        + "\(ExecutionLimits.validatorsMin): add others in the same change"
    case .full(let count):
      "there would be \(count) validators, and the maximum is \(ValidatorSet.countMax)"
    case .late(let node):
      "\(node.key.hexadecimal) would have to wait for a later epoch: other changes are pending"
    }
  }
}
