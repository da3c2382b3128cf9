internal import Primitives
internal import Wire

/// A consistency token: how much of each lane, the final ledger and the control plane a client has
/// seen in a swarm. Any node can check whether it has caught up to it.
///
/// The string form has up to three dot-separated parts, each omitted if empty: `l` and the lanes,
/// `h` and the height, `r` and the revision. `0` is the origin. Lanes are the Base64url of each
/// lane's ID prefix and varint bundle number, in ascending order. Only this canonical form is
/// accepted. Outside `main`, a part `s` with the swarm ID's prefix comes first.
package struct SwarmPosition: Equatable, Sendable {
  /// The first six bytes of a lane ID, enough to identify it among a node's lanes.
  package struct LanePrefix: Hashable, Comparable, Sendable {
    static let byteCount = 6
    private let value: UInt64

    package init(_ lane: LaneID) {
      value = lane.digest.words.0 >> 16
    }

    fileprivate init(value: UInt64) {
      self.value = value
    }

    /// The smallest lane ID with this prefix.
    package var lowerBound: LaneID { LaneID(digest: Digest(words: value << 16, 0, 0, 0)) }

    fileprivate var bytes: [UInt8] {
      (0..<LanePrefix.byteCount).map { UInt8(truncatingIfNeeded: value >> (40 - 8 * $0)) }
    }

    package static func < (left: LanePrefix, right: LanePrefix) -> Bool { left.value < right.value }
  }

  /// The maximum number of lanes in a position.
  package static let lanesMax = 512

  private var numbers = SortedMap<LanePrefix, UInt64>()
  /// The last final height; 0 before the first.
  package var height: UInt64 = 0
  /// The last revision of the control state; 0 before the first.
  package var revision: UInt64 = 0

  /// The swarm ID's prefix; `nil` in `main`. It scopes the position and does not measure progress.
  package var swarm: UInt64?

  package init() {}

  /// Returns the value of `swarm` for a swarm other than `main`.
  package static func tag(of swarm: SwarmID) -> UInt64 { swarm.identifier.high >> 16 }

  /// The lanes in ascending order, each with the number of its last bundle.
  package var lanes: [(lane: LanePrefix, number: UInt64)] {
    numbers.entries.map { ($0.key, $0.value) }
  }

  /// Whether this is the initial position.
  package var isOrigin: Bool { numbers.isEmpty && height == 0 && revision == 0 }

  /// The number of the last bundle of a lane; 0 when there is none.
  package subscript(lane: LaneID) -> UInt64 { numbers[LanePrefix(lane)] ?? 0 }

  /// Raises a lane to at least `number`.
  package mutating func advance(_ lane: LaneID, to number: UInt64) {
    advance(LanePrefix(lane), to: number)
  }

  private mutating func advance(_ lane: LanePrefix, to number: UInt64) {
    guard number > numbers[lane] ?? 0 else { return }
    numbers[lane] = number
  }

  /// Advances to the least upper bound of this position and `other`.
  package mutating func join(_ other: SwarmPosition) {
    for (lane, number) in other.lanes { advance(lane, to: number) }
    swarm = swarm ?? other.swarm
    height = max(height, other.height)
    revision = max(revision, other.revision)
  }

  /// Rewinds a lane to just before bundle `number`, if it has reached it.
  package mutating func rewind(_ lane: LaneID, before number: UInt64) {
    let prefix = LanePrefix(lane)
    guard number > 0, let reached = numbers[prefix], reached >= number else { return }
    numbers[prefix] = number > 1 ? number - 1 : nil
  }

  /// Removes all lanes, for example when a new bundle causally covers them.
  package mutating func removeLanes() { numbers.removeAll() }
}

// MARK: - Text

extension SwarmPosition: CustomStringConvertible {
  package var description: String {
    if isOrigin { return "0" }
    var parts = swarm.map { ["s" + Base64.urlText(LanePrefix(value: $0).bytes)] } ?? []
    if !numbers.isEmpty {
      var writer = WireWriter(capacity: numbers.count * 9)
      for (lane, number) in lanes {
        writer.writeRaw(lane.bytes)
        writer.writeVariable(number)
      }
      parts.append("l" + Base64.urlText(writer.bytes))
    }
    if height > 0 { parts.append("h\(height)") }
    if revision > 0 { parts.append("r\(revision)") }
    return parts.joined(separator: ".")
  }

  /// Parses a position; `nil` unless the string is canonical.
  package init?(_ text: String) {
    self.init()
    if text == "0" { return }
    var kinds: Substring = "slhr"
    for part in text.split(separator: ".", omittingEmptySubsequences: false) {
      // Each kind appears at most once, in order.
      guard let kind = part.first, let kindIndex = kinds.firstIndex(of: kind) else { return nil }
      kinds = kinds[kinds.index(after: kindIndex)...]
      let content = part.dropFirst()
      switch kind {
      case "s":
        guard let bytes = Base64.bytes(urlText: content), bytes.count == LanePrefix.byteCount else {
          return nil
        }
        swarm = bytes.reduce(0) { $0 << 8 | UInt64($1) }
      case "l":
        guard readLanes(content) else { return nil }
      case "h":
        guard let number = SwarmPosition.number(content, BlockLimits.numberMax) else { return nil }
        height = number
      default:
        guard let number = SwarmPosition.number(content, UInt64(Int64.max)) else { return nil }
        revision = number
      }
    }
    if isOrigin { return nil }
  }

  private mutating func readLanes(_ text: Substring) -> Bool {
    guard let bytes = Base64.bytes(urlText: text), !bytes.isEmpty else { return false }
    var cursor = WireCursor()
    let span = bytes.span.bytes
    do throws(WireError) {
      while cursor.offset < bytes.count {
        let prefix = try cursor.readRaw(span, count: LanePrefix.byteCount)
        let lane = LanePrefix(value: prefix.reduce(0) { $0 << 8 | UInt64($1) })
        let number = try cursor.readVariable(span, limit: BundleLimits.numberMax)
        if let last = numbers.entries.last, last.key >= lane { return false }
        guard number > 0, numbers.count < SwarmPosition.lanesMax else { return false }
        numbers[lane] = number
      }
    } catch {
      return false
    }
    return true
  }

  /// Parses a positive decimal number without a sign or leading zeros.
  private static func number(_ text: Substring, _ limit: UInt64) -> UInt64? {
    guard let firstDigit = text.utf8.first,
      (UInt8(ascii: "1")...UInt8(ascii: "9")).contains(firstDigit),
      let number = UInt64(text), number <= limit
    else { return nil }
    return number
  }
}
