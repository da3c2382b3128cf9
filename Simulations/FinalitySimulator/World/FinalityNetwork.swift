package import Primitives

/// A partially synchronous network: arbitrary before `stableFrom`, with bounded delays afterwards.
package struct FinalityNetwork: Sendable {
  /// A temporary failure of some links.
  package struct LinkOutage: Sendable {
    package let from: Instant
    /// The end, exclusive.
    package let until: Instant
    /// For each node, a bit mask of the nodes that it cannot reach.
    package let unreachable: [UInt64]

    /// Creates one-way link failures.
    package init(from: Instant, until: Instant, unreachable: [UInt64]) {
      self.from = from
      self.until = until
      self.unreachable = unreachable
    }

    /// Creates a partition. Nodes on the same side can reach each other.
    package init(from: Instant, until: Instant, sides: [Int]) {
      self.init(from: from, until: until, unreachable: FinalityNetwork.masks(sides))
    }
  }

  /// The base delay of every message (delta).
  package var delay = TimeSpan.milliseconds(10)
  /// The maximum random extra delay.
  package var jitter = TimeSpan.milliseconds(2)
  /// The maximum additional jitter before `stableFrom`.
  package var unstableJitter = TimeSpan.zero
  /// The probability of message loss before `stableFrom`.
  package var loss = Ratio.zero
  /// The probability that a message is duplicated.
  package var duplicates = Ratio.zero
  /// The global stabilization time (GST).
  package var stableFrom = Instant.origin
  package var outages: [LinkOutage] = []
  /// Each node's multiplier for the delay of its incoming and outgoing messages.
  package var delayFactors: [UInt64] = []

  /// Partitions for the first views of the first epoch: by view and sender, a bit mask of the nodes
  /// that messages about that view do not reach.
  package var viewPartitions: [[UInt64]] = []

  package init() {}

  /// Returns for each node a bit mask of the nodes on other sides.
  static func masks(_ sides: [Int]) -> [UInt64] {
    sides.map { side in
      sides.enumerated().reduce(UInt64(0)) { mask, other in
        other.element == side ? mask : mask | (1 << UInt64(other.offset))
      }
    }
  }

  /// Returns whether the scripted partitions let a message about `view` through.
  func scriptAllows(from sender: Int, to receiver: Int, about view: UInt64) -> Bool {
    guard view > 0, view <= UInt64(viewPartitions.count) else { return true }
    return viewPartitions[Int(view) - 1][sender] & (1 << UInt64(receiver)) == 0
  }

  /// Returns the arrival time of each copy of a message; empty if it is lost.
  package func arrivals(
    from sender: Int, to receiver: Int, at now: Instant, _ random: inout Xoshiro256
  ) -> [Instant] {
    for outage in outages where now >= outage.from && now < outage.until {
      if outage.unreachable[sender] & (1 << UInt64(receiver)) != 0 { return [] }
    }
    let isStable = now >= stableFrom
    if !isStable && random.chance(loss) { return [] }
    var arrivals = [arrival(from: sender, to: receiver, at: now, isStable, &random)]
    if random.chance(duplicates) {
      arrivals.append(arrival(from: sender, to: receiver, at: now, isStable, &random))
    }
    return arrivals
  }

  private func arrival(
    from sender: Int, to receiver: Int, at now: Instant, _ isStable: Bool,
    _ random: inout Xoshiro256
  ) -> Instant {
    let factor = max(
      sender < delayFactors.count ? delayFactors[sender] : 1,
      receiver < delayFactors.count ? delayFactors[receiver] : 1)
    var nanoseconds = delay.nanoseconds * factor
    if jitter > .zero { nanoseconds += random.next(below: jitter.nanoseconds) }
    if !isStable && unstableJitter > .zero {
      nanoseconds += random.next(below: unstableJitter.nanoseconds)
    }
    return now + TimeSpan(nanoseconds: nanoseconds)
  }
}
