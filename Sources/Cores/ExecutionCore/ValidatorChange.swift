internal import Primitives
package import Records

/// A change of validators that an operator wants, and whether it would lead to what it says.
///
/// Execution takes what a quorum consents to; this is what keeps operators from consenting to what
/// would be refused, or put off to the end of a later epoch.
package struct ValidatorChange: Hashable, Sendable {
  /// Nodes to become validators, ascending.
  package let added: [NodeID]
  /// Validators to leave, ascending.
  package let removed: [NodeID]

  /// Takes both lists in any order.
  package init(added: [NodeID], removed: [NodeID]) {
    self.added = added.sorted()
    self.removed = removed.sorted()
  }

  /// Why a change would not lead to what it says.
  package enum Fault: Error, Hashable, Sendable {
    /// Nobody comes and nobody leaves.
    case empty
    /// A node stands there twice.
    case repeated(NodeID)
    /// A node that is to come is here, or was asked for.
    case present(NodeID, ValidatorStatus)
    /// A node that is to leave is none, or was asked to.
    case absent(NodeID, ValidatorStatus?)
    /// More come, or more leave, than may at once.
    case tooMany(Int, atMost: Int, of: Int)
    /// Too few would stay.
    case tooFew(Int)
    /// There would be more than a set has.
    case full(Int)
    /// Others come or leave before this node.
    case late(NodeID)
  }

  /// Who comes and who leaves if a quorum consents, after an epoch with these validators; statuses
  /// say what every node is to the chain, in ascending order of node.
  package func turn(
    after set: ValidatorSet, _ statuses: [(node: NodeID, status: ValidatorStatus)],
    least: Int = ExecutionLimits.validatorsMin
  ) throws(Fault) -> ValidatorTurn {
    try checkNames(statuses)
    let most = ValidatorTurn.countMax(after: set)
    for nodes in [added, removed] where nodes.count > most {
      throw .tooMany(nodes.count, atMost: most, of: set.count)
    }
    let count = set.count + added.count - removed.count
    guard removed.isEmpty || count >= least else { throw .tooFew(count) }
    guard count <= ValidatorSet.countMax else { throw .full(count) }
    var changed = SortedMap<NodeID, ValidatorStatus>()
    for (node, status) in statuses { changed[node] = status }
    for node in added { changed[node] = .joining }
    for node in removed where changed[node] == .active { changed[node] = .leaving }
    let turn = ValidatorTurn(after: set, changed.entries.map { ($0.key, $0.value) }, least: least)
    if let late = added.first(where: { !turn.joining.contains($0) })
      ?? removed.first(where: { !turn.leaving.contains($0) })
    {
      throw .late(late)
    }
    return turn
  }

  private func checkNames(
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
  /// What is wrong, and what would be right.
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
    case .tooMany(let count, let most, let all):
      "\(count) at once are too many: with \(all) validators, one change can add \(most) and "
        + "remove \(most)"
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
