package import Records

/// The validators that join and leave at the end of an epoch.
///
/// At most f join and at most f leave (one if f is 0), so a quorum that knows the chain remains.
/// Jailed validators leave before voluntary ones, and none leaves if too few would remain. The rest
/// wait for the next epoch.
package struct ValidatorRotation: Hashable, Sendable {
  /// The validators of the next epoch, unordered.
  package private(set) var members: [NodeID]
  package private(set) var joining: [NodeID] = []
  package private(set) var leaving: [NodeID] = []

  /// Returns the limit on joins, and separately on departures, after an epoch with this set.
  package static func countMax(after set: ValidatorSet) -> Int { max(1, set.faultsTolerated) }

  /// Returns the limit on joins. A sole validator may add a whole set: it is already trusted
  /// with everything, and sets of two or three tolerate no failure.
  package static func joinsMax(after set: ValidatorSet, under version: UInt16) -> Int {
    set.count == 1 && allowsBulkJoin(under: version)
      ? SwarmGenesis.hostsMax - 1 : countMax(after: set)
  }

  /// Computes the rotation from every node's status, sorted by node. Validators that leave by
  /// consent may shrink the set to `minimum`.
  package init(
    after set: ValidatorSet, _ statuses: [(node: NodeID, status: ValidatorStatus)],
    minimum: Int = ExecutionLimits.validatorsMin, under version: UInt16
  ) {
    members = set.members
    let maximum = ValidatorRotation.countMax(after: set)
    func nodes(_ status: ValidatorStatus) -> [NodeID] {
      statuses.filter { $0.status == status }.map(\.node)
    }
    for node in nodes(.joining).prefix(Self.joinsMax(after: set, under: version))
    where members.count < ValidatorSet.countMax {
      members.append(node)
      joining.append(node)
    }
    let candidates = (nodes(.jailed) + nodes(.leaving)).filter { set.index(of: $0) != nil }
    for node in candidates where leaving.count < maximum {
      guard
        members.count > (nodes(.jailed).contains(node) ? ExecutionLimits.validatorsMin : minimum)
      else { continue }
      members.removeAll { $0 == node }
      leaving.append(node)
    }
  }
}
