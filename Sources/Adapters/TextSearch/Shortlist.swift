internal import Primitives

/// A top-k collector of texts, ordered by score, then by name.
struct Shortlist {
  struct Entry {
    let score: Int32
    let name: TextName
    let slot: UInt32

    func isBefore(_ other: Entry) -> Bool {
      score != other.score ? score > other.score : name.isBefore(other.name)
    }
  }

  /// Once full, a binary heap with the worst entry at the root.
  private var entries: [Entry] = []
  private let limit: Int

  /// The lowest score that can still enter the list.
  private(set) var minScore: Int32

  init(limit: Int, minScore: Int32) {
    self.limit = limit
    self.minScore = minScore
  }

  /// Inserts a text if it is among the best so far.
  mutating func offer(_ score: Int32, _ slot: UInt32, _ names: [TextName]) {
    guard score >= minScore, limit > 0 else { return }
    let entry = Entry(score: score, name: names[Int(slot)], slot: slot)
    if entries.count < limit {
      entries.append(entry)
      guard entries.count == limit else { return }
      entries.sort { $1.isBefore($0) }
    } else {
      guard entry.isBefore(entries[0]) else { return }
      replaceWorst(entry)
    }
    minScore = entries[0].score
  }

  /// Replaces the root with `entry` and sifts it down.
  private mutating func replaceWorst(_ entry: Entry) {
    var index = 0
    while true {
      var child = 2 * index + 1
      if child + 1 < entries.count, entries[child].isBefore(entries[child + 1]) { child += 1 }
      guard child < entries.count, entry.isBefore(entries[child]) else { break }
      entries[index] = entries[child]
      index = child
    }
    entries[index] = entry
  }

  /// The slots of the entries, unordered.
  var slots: [UInt32] { entries.map(\.slot) }

  /// The entries, best first.
  var sorted: [Entry] { entries.sorted { $0.isBefore($1) } }
}

extension TextName {
  /// Compares names within this module; a cross-module call would cost more than the comparison.
  func isBefore(_ other: TextName) -> Bool {
    high != other.high ? high < other.high : low < other.low
  }
}
