package import Records

/// Who comes and who leaves when an epoch ends.
///
/// At most f come and at most f leave, or one where f is none: a quorum that knows the chain stays.
/// Who is jailed leaves before those who asked to, and nobody leaves when too few would stay. The
/// others wait for the next epoch.
package struct ValidatorTurn: Hashable, Sendable {
  /// The validators of the next epoch, in no order.
  package private(set) var members: [NodeID]
  /// Those of them that were none.
  package private(set) var joining: [NodeID] = []
  /// Those that are none any more.
  package private(set) var leaving: [NodeID] = []

  /// How many may come, and how many leave, after an epoch with these validators.
  package static func countMax(after set: ValidatorSet) -> Int { max(1, set.faultsTolerated) }

  /// Decides from what every node is to the chain, in ascending order of node. Validators that
  /// leave by consent may shrink the set to `least`.
  package init(
    after set: ValidatorSet, _ statuses: [(node: NodeID, status: ValidatorStatus)],
    least: Int = ExecutionLimits.validatorsMin
  ) {
    members = set.members
    let most = ValidatorTurn.countMax(after: set)
    func nodes(_ status: ValidatorStatus) -> [NodeID] {
      statuses.filter { $0.status == status }.map(\.node)
    }
    for node in nodes(.joining).prefix(most) where members.count < ValidatorSet.countMax {
      members.append(node)
      joining.append(node)
    }
    let wanted = (nodes(.jailed) + nodes(.leaving)).filter { set.index(of: $0) != nil }
    for node in wanted where leaving.count < most {
      guard members.count > (nodes(.jailed).contains(node) ? ExecutionLimits.validatorsMin : least)
      else { continue }
      members.removeAll { $0 == node }
      leaving.append(node)
    }
  }
}
