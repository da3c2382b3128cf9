import Foundation
import Primitives
import Records
import Testing

/// The string form of positions, checked against a golden file that other implementations share.
@Suite struct SwarmPositionTests {
  /// Returns the heading and lines of each paragraph of the golden file.
  private static func paragraphs() throws -> [(name: String, lines: [Substring])] {
    let file = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "Golden/positions.txt")
    return try String(contentsOf: file, encoding: .utf8).split(separator: "\n\n").map { text in
      let lines = text.split(separator: "\n")
      return (String(lines[0].dropFirst(2)), Array(lines.dropFirst()))
    }
  }

  @Test func `positions format and parse as in the golden file`() throws {
    var count = 0
    for (name, lines) in try SwarmPositionTests.paragraphs() where !name.hasPrefix("refused") {
      var position = SwarmPosition()
      for line in lines {
        let words = line.split(separator: " ")
        switch words[0] {
        case "lane":
          let lane = LaneID(digest: try #require(Digest(hexadecimal: words[1])))
          position.advance(lane, to: try #require(UInt64(words[2])))
        case "height": position.height = try #require(UInt64(words[1]))
        case "revision": position.revision = try #require(UInt64(words[1]))
        default:
          #expect(position.description == words[1], "\(name)")
          #expect(SwarmPosition(String(words[1])) == position, "\(name)")
          count += 1
        }
      }
    }
    #expect(count == 5)
  }

  @Test func `malformed positions are rejected`() throws {
    let invalid = try #require(
      try SwarmPositionTests.paragraphs().first { $0.name.hasPrefix("refused") })
    #expect(invalid.lines.count == 7)
    let quoted = invalid.lines.map {
      String($0.split(separator: "'", omittingEmptySubsequences: false)[1])
    }
    for text in quoted + [
      "1", "x5", "h0", "h+5", "h5.", ".h5", "h5.h6", "h5 ", "r-1", "h281474976710656",
      "r9223372036854775808", "l", "lD9kjyl5yAA", "lD9kjyl5yAR", "lD9kjyl5yAQ=", "LD9kjyl5yAQ",
      "lD9kjyl5yAQP2SPKXnIB", "h5\u{301}",
    ] {
      #expect(SwarmPosition(text) == nil, "\(text)")
    }
  }

  @Test(arguments: UInt64(0)..<64)
  func `positions round-trip, and joining is commutative`(seed: UInt64) {
    var random = Xoshiro256(seed: seed, purpose: "positions")
    func make() -> SwarmPosition {
      var position = SwarmPosition()
      for _ in 0..<random.next(below: 6) {
        let lane = LaneID(digest: Digest(words: random.next(below: 4) << 16, 1, 2, 3))
        position.advance(lane, to: 1 + random.next(below: UInt64(300)))
      }
      position.height = random.next(below: 3)
      position.revision = random.next(below: 3)
      return position
    }
    let (one, other) = (make(), make())
    #expect(SwarmPosition(one.description) == one)
    var (left, right) = (one, other)
    left.join(other)
    right.join(one)
    #expect(left == right)
    #expect(left.lanes.allSatisfy { entry in entry.number > 0 })
  }
}
