package import Primitives
package import Records

/// Queries of the membership view.
extension Membership {
  /// Every member, this node and removed ones included, in ascending order of node.
  package var members: [Member] {
    var members = entries.map(Membership.member)
    let slot = position(of: node)
    members.insert(localMember, at: slot)
    return members
  }

  /// This node; down until its first incarnation is durable.
  package var localMember: Member {
    let state: MemberState = hasLeft ? .left : incarnation > 0 ? .alive : .down
    return Member(
      node: node, state: state, incarnation: incarnation, attributes: attributes, load: load,
      since: since, isConnected: true, roundTrip: .zero)
  }

  /// One member; `nil` when it is not listed.
  package func member(_ id: NodeID) -> Member? {
    if id == node { return localMember }
    return index(of: id).map { Membership.member(entries[$0]) }
  }

  private static func member(_ entry: MemberEntry) -> Member {
    Member(
      node: entry.node, state: entry.state, incarnation: entry.incarnation,
      attributes: entry.attributes, load: entry.load, since: entry.since,
      isConnected: entry.isConnected, roundTrip: entry.roundTrip.smoothed)
  }

  /// The alive and suspected members, including this node, sorted.
  package var liveNodes: [NodeID] {
    var nodes = entries.filter(\.state.isPresent).map(\.node)
    if isActive { nodes.insert(node, at: nodes.firstIndex { $0 > node } ?? nodes.count) }
    return nodes
  }

  /// The recent round-trip time within which a majority of `voters` responds even if one of them
  /// fails; zero before any was measured.
  package func quorumRoundTrip(among voters: [NodeID]) -> TimeSpan {
    let times = voters.compactMap { voter in
      index(of: voter).flatMap { entries[$0].state.isPresent ? entries[$0].roundTrip.recent : nil }
    }
    return times.sorted().prefix(voters.count / 2 + 1).last ?? .zero
  }

  /// Returns the number of members in a state, including this node.
  package func count(_ state: MemberState) -> Int {
    entries.count { $0.state == state } + (localMember.state == state ? 1 : 0)
  }

  /// A hash of `liveNodes`, for comparing views between nodes.
  package var viewHash: UInt64 {
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    // A hash is meant to wrap.
    func mix(_ word: UInt64) {
      hash = (hash ^ word) &* 0x9e37_79b9_7f4a_7c15
      hash ^= hash >> 29
    }
    for node in liveNodes {
      mix(node.key.words.0)
      mix(node.key.words.1)
      mix(node.key.words.2)
      mix(node.key.words.3)
    }
    return hash
  }

  /// The local health multiplier, from 1 (healthy) to `limits.healthMax`.
  package var health: Int { healthScore + 1 }

  /// The current probe interval, scaled by local health.
  package var probePeriod: TimeSpan { period * healthFactor }

  /// The number of updates still being disseminated.
  package var queuedUpdates: Int { queue.count }

  /// The first numbered invariant that does not hold; for the simulator, after every step.
  package var brokenInvariant: String? {
    if incarnation > durableIncarnation { return "M1: \(incarnation) of \(durableIncarnation)" }
    // By index: a copy of every member would cost more than the checks.
    var presentCount = 0
    for index in entries.indices {
      if let violation = brokenInvariant(ofEntry: index) { return violation }
      if entries[index].state.isPresent { presentCount += 1 }
      if index > 0, entries[index - 1].node >= entries[index].node {
        return "M7: \(entries[index].node.key.short) is out of order"
      }
    }
    if order.count != presentCount { return "M6: a round of \(order.count)" }
    for slot in order.indices {
      guard let index = index(of: order[slot]), entries[index].state.isPresent else {
        return "M6: \(order[slot].key.short) has a place in the round"
      }
      for earlierSlot in 0..<slot where order[earlierSlot] == order[slot] {
        return "M6: \(order[slot].key.short) has two places in the round"
      }
    }
    if orderPosition > order.count { return "M6: place \(orderPosition) of \(order.count)" }
    if queue.count > limits.queueMax || relays.count > limits.relaysMax {
      return "M7: \(queue.count) updates, \(relays.count) relays"
    }
    if connections.count > limits.connectionsMax { return "M7: \(connections.count) connections" }
    return nil
  }

  private func brokenInvariant(ofEntry index: Int) -> String? {
    if (entries[index].suspicion != nil) != (entries[index].state == .suspect) {
      return "M5: \(entries[index].node.key.short) is \(entries[index].state)"
    }
    if let count = entries[index].suspicion?.accusers.count,
      count == 0 || count > limits.confirmationsMax + 1
    {
      return "M5: \(entries[index].node.key.short) has \(count) accusers"
    }
    if entries[index].attributesIncarnation > entries[index].incarnation {
      return "M2: \(entries[index].node.key.short) has attributes of a later incarnation"
    }
    return nil
  }
}
