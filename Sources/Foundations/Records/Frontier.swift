internal import Primitives
package import Wire

/// The causal order of two frontiers.
package enum CausalOrdering: Hashable, Sendable {
  case equal
  /// The right frontier strictly dominates the left.
  case before
  /// The left frontier strictly dominates the right.
  case after
  /// Neither dominates the other.
  case concurrent
}

/// A version vector: the length of the contiguous prefix held of each lane.
///
/// An absent lane means zero. The order is partial: there is no `<`.
package struct Frontier: Hashable, Sendable {
  private var heads: SortedMap<LaneID, UInt64>

  /// The maximum number of lanes in a frontier.
  package static let lanesMax = 4_096

  /// Creates an empty frontier.
  package init() {
    heads = SortedMap()
  }

  /// The last bundle number of `lane`; 0 means none.
  package subscript(lane: LaneID) -> UInt64 {
    get { heads[lane] ?? 0 }
    set { heads[lane] = newValue == 0 ? nil : newValue }
  }

  /// The nonzero entries, sorted by lane ID.
  package var entries: [(lane: LaneID, number: UInt64)] {
    heads.entries.map { ($0.key, $0.value) }
  }

  /// The number of nonzero entries.
  package var count: Int { heads.count }

  /// Compares two frontiers, absent lanes counting as zero.
  package func ordering(to other: Frontier) -> CausalOrdering {
    switch (other.covers(self), covers(other)) {
    case (true, true): .equal
    case (true, false): .before
    case (false, true): .after
    case (false, false): .concurrent
    }
  }

  /// Whether this frontier is at or beyond `other` in every lane.
  package func covers(_ other: Frontier) -> Bool {
    other.heads.entries.allSatisfy { self[$0.key] >= $0.value }
  }

  /// Raises `lane` to at least `number`.
  package mutating func advance(_ lane: LaneID, to number: UInt64) {
    if number > self[lane] { heads[lane] = number }
  }

  /// Sets each lane to the maximum of both frontiers.
  package mutating func merge(_ other: Frontier) {
    for entry in other.heads.entries {
      advance(entry.key, to: entry.value)
    }
  }

  package static func == (left: Frontier, right: Frontier) -> Bool { left.heads == right.heads }

  package func hash(into hasher: inout Hasher) {
    for entry in heads.entries {
      hasher.combine(entry.key)
      hasher.combine(entry.value)
    }
  }
}

extension Frontier: WireCodable {
  package func encode(into writer: inout WireWriter) {
    precondition(heads.count <= Frontier.lanesMax, "frontier of \(heads.count) lanes")
    writer.writeVariable(UInt64(heads.count))
    for entry in heads.entries {
      precondition(entry.value <= BundleLimits.numberMax, "lane at \(entry.value)")
      writer.write(entry.key.digest)
      writer.writeVariable(entry.value)
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    self.init()
    let count = try cursor.readCount(span, limit: Frontier.lanesMax, bytesEach: 33)
    var last: LaneID?
    for _ in 0..<count {
      let lane = LaneID(digest: try cursor.readDigest(span))
      let number = try cursor.readVariable(span, limit: BundleLimits.numberMax)
      if let previous = last, lane <= previous { throw .notCanonical }
      if number == 0 { throw .notCanonical }
      heads[lane] = number
      last = lane
    }
  }
}
