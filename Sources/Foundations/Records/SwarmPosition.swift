internal import Primitives
internal import Wire

/// How far somebody has come in a swarm: how much of each lane, of the final ledger and of the
/// control state was seen. Any node can tell whether it is that far.
///
/// The text has up to three parts, joined by dots, each only when it says something: `l` and the
/// lanes, `h` and the height, `r` and the revision; `0` is before everything. Lanes are base 64 for
/// URLs of the start of each name and the number of its last bundle in base 128, in ascending
/// order. A position has one text, and every other is refused. Outside `main`, a part `s`
/// with the start of the swarm's ID comes first.
package struct SwarmPosition: Equatable, Sendable {
  /// The first six bytes of a lane's name: enough to find it among those that a node knows.
  package struct LaneStart: Hashable, Comparable, Sendable {
    static let byteCount = 6
    private let value: UInt64

    /// Takes the start of a name.
    package init(_ lane: LaneID) {
      value = lane.digest.words.0 >> 16
    }

    fileprivate init(value: UInt64) {
      self.value = value
    }

    /// The first of all names that begin so.
    package var first: LaneID { LaneID(digest: Digest(words: value << 16, 0, 0, 0)) }

    fileprivate var bytes: [UInt8] {
      (0..<LaneStart.byteCount).map { UInt8(truncatingIfNeeded: value >> (40 - 8 * $0)) }
    }

    package static func < (left: LaneStart, right: LaneStart) -> Bool { left.value < right.value }
  }

  /// The most lanes that a position names.
  package static let lanesMax = 512

  private var numbers = SortedMap<LaneStart, UInt64>()
  /// The last final height; 0 before the first.
  package var height: UInt64 = 0
  /// The last revision of the control state; 0 before the first.
  package var revision: UInt64 = 0

  /// The start of the swarm's ID; `nil` in `main`. It says whose position it is, and not how far.
  package var swarm: UInt64?

  package init() {}

  /// Returns what `swarm` is in a swarm other than `main`.
  package static func tag(of swarm: SwarmID) -> UInt64 { swarm.identifier.high >> 16 }

  /// The lanes in ascending order, each with the number of its last bundle.
  package var lanes: [(lane: LaneStart, number: UInt64)] {
    numbers.entries.map { ($0.key, $0.value) }
  }

  /// Whether it is the position before everything.
  package var isOrigin: Bool { numbers.isEmpty && height == 0 && revision == 0 }

  /// The number of the last bundle of a lane; 0 when there is none.
  package subscript(lane: LaneID) -> UInt64 { numbers[LaneStart(lane)] ?? 0 }

  /// Raises a lane to `number` when that is further.
  package mutating func advance(_ lane: LaneID, to number: UInt64) {
    advance(LaneStart(lane), to: number)
  }

  private mutating func advance(_ lane: LaneStart, to number: UInt64) {
    guard number > numbers[lane] ?? 0 else { return }
    numbers[lane] = number
  }

  /// Moves to the first position that has both this one and `other` behind it.
  package mutating func join(_ other: SwarmPosition) {
    for (lane, number) in other.lanes { advance(lane, to: number) }
    swarm = swarm ?? other.swarm
    height = max(height, other.height)
    revision = max(revision, other.revision)
  }

  /// Moves back to before a bundle of a lane, if it is further.
  package mutating func retreat(_ lane: LaneID, before number: UInt64) {
    let start = LaneStart(lane)
    guard number > 0, numbers[start] ?? 0 >= number else { return }
    numbers[start] = number > 1 ? number - 1 : nil
  }

  /// Forgets the lanes, which whatever comes next has behind it.
  package mutating func removeLanes() { numbers.removeAll() }
}

// MARK: - Text

extension SwarmPosition: CustomStringConvertible {
  package var description: String {
    if isOrigin { return "0" }
    var parts = swarm.map { ["s" + Base64.urlText(LaneStart(value: $0).bytes)] } ?? []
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

  /// Reads a position; `nil` for every text that none has.
  package init?(_ text: String) {
    self.init()
    if text == "0" { return }
    var kinds: Substring = "slhr"
    for part in text.split(separator: ".", omittingEmptySubsequences: false) {
      // Each kind comes once and in its order.
      guard let kind = part.first, let place = kinds.firstIndex(of: kind) else { return nil }
      kinds = kinds[kinds.index(after: place)...]
      let content = part.dropFirst()
      switch kind {
      case "s":
        guard let bytes = Base64.bytes(urlText: content), bytes.count == LaneStart.byteCount else {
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
        let start = try cursor.readRaw(span, count: LaneStart.byteCount)
        let lane = LaneStart(value: start.reduce(0) { $0 << 8 | UInt64($1) })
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

  /// A decimal number from 1 on, without a sign and without leading zeros.
  private static func number(_ text: Substring, _ most: UInt64) -> UInt64? {
    guard let first = text.utf8.first, (UInt8(ascii: "1")...UInt8(ascii: "9")).contains(first),
      let number = UInt64(text), number <= most
    else { return nil }
    return number
  }
}
