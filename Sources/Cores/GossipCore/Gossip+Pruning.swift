internal import Primitives
package import Records

/// Pruning of bundles that every member has.
///
/// A bundle is *stable* once every member has reported it durable, so no member will pull it
/// (causal stability; Baquero, Almeida and Shoker, "Pure operation-based replicated data types",
/// 2017, with acknowledged frontiers in place of the contexts of later messages). Bundles that are
/// stable and final can be pruned. A member that is down for long, or reports no progress, delays
/// pruning only for a bounded time.
extension Gossip {
  /// Returns the number after which a lane is stored, or 0 if it is complete. Bundles up to it are
  /// final, and were pruned or never received.
  package func base(of lane: LaneID) -> UInt64 {
    laneIndexes[lane].map { lanes[$0].base.number } ?? 0
  }

  /// The number of stored bundles in all lanes.
  package var storedBundleCount: UInt64 {
    lanes.indices.reduce(0) { $0 + lanes[$1].number - lanes[$1].base.number }
  }

  /// Returns the last prunable bundle of each lane that has one, sorted by lane.
  ///
  /// - Parameters:
  ///   - cut: the upper bound for each lane: the frontier that this node's snapshot covers.
  ///   - settled: bundles after this time are always kept.
  ///   - abandoned: bundles up to this time and frontier are pruned even if a member lacks them.
  ///   - known: bundles that are known to precede each of the two times, since the lanes' outlines
  ///     only sample the times of old bundles.
  /// - Returns: the prefixes of lanes that may be pruned.
  package func prunable(
    below cut: Frontier, settled: HybridTime, abandoned: (time: HybridTime, below: Frontier),
    known: (settled: Frontier, abandoned: Frontier) = (Frontier(), Frontier())
  ) -> [LanePosition] {
    var positions: [LanePosition] = []
    for (lane, index) in laneIndexes.entries where !lanes[index].isForkSuspected {
      let base = lanes[index].base.number
      let limit = min(cut[lane], lanes[index].synced)
      let end = max(
        lanes[index].outline.last(notAfter: settled, upTo: limit), min(known.settled[lane], limit))
      guard end > base else { continue }
      let abandonedEnd = lanes[index].outline.last(
        notAfter: abandoned.time, upTo: min(abandoned.below[lane], end))
      let number = max(stable(lane, upTo: end), abandonedEnd, min(known.abandoned[lane], end))
      if number > base { positions.append(LanePosition(lane: lane, number: number)) }
    }
    return positions
  }

  /// Whether all bundles up to a frontier are pruned, except those that a fork keeps as evidence.
  package func hasPruned(_ frontier: Frontier) -> Bool {
    laneIndexes.entries.allSatisfy { lane, index in
      lanes[index].isForkSuspected || lanes[index].base.number >= frontier[lane]
    }
  }

  /// Returns the last bundle up to `end` that every member has reported durable.
  private func stable(_ lane: LaneID, upTo end: UInt64) -> UInt64 {
    var number = end
    for member in members where member != node && number > 0 && !departed.contains(member) {
      number = min(number, synced(lane, at: member))
    }
    return number
  }

  /// Drops older fingerprints when a lane's outline is full. It first checks the fingerprints that
  /// peers reported, because a disconnected peer's could not be verified later.
  mutating func thinOutline(ofLane index: Int) {
    guard lanes[index].outline.isFull else { return }
    let lane = lanes[index].lane
    for peer in peers.indices {
      guard let progress = peers[peer].progress[lane],
        let fingerprint = lanes[index].outline.fingerprint(of: progress.applied)
      else { continue }
      peers[peer].confirmed[lane] = fingerprint == progress.fingerprint ? progress.applied : nil
    }
    lanes[index].outline.downsample()
  }

  /// Records that storage has pruned a lane's bundles up to `head`.
  package mutating func moveBase(to head: LaneHead) {
    guard let index = laneIndexes[head.lane] else {
      preconditionFailure("an unknown lane \(head.lane.digest.short) is rebased")
    }
    lanes[index].moveBase(to: head)
  }
}
