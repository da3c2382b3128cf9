internal import Primitives
internal import Records

/// The in-memory log: contiguous entries with non-decreasing terms.
///
/// Only the last index and term of the compacted prefix are kept. Compaction moves the remaining
/// entries once per snapshot, so its cost is amortized.
struct RaftLog: Sendable {
  /// The index that precedes the first entry.
  private(set) var baseIndex: UInt64
  /// The term at `baseIndex`.
  private(set) var baseTerm: UInt64
  private(set) var entries: [RaftEntry] = []

  init(baseIndex: UInt64, baseTerm: UInt64) {
    self.baseIndex = baseIndex
    self.baseTerm = baseTerm
  }

  /// The index of the last entry, or `baseIndex` if the log is empty.
  var lastIndex: UInt64 { baseIndex + UInt64(entries.count) }
  var lastTerm: UInt64 { entries.last?.term ?? baseTerm }

  /// Returns the term at `index`; `nil` if it is compacted or past the end.
  func term(at index: UInt64) -> UInt64? {
    if index == baseIndex { return baseTerm }
    guard index > baseIndex, index <= lastIndex else { return nil }
    return entries[offset(of: index)].term
  }

  /// Returns the entry at `index`, which must be in the log.
  func entry(at index: UInt64) -> RaftEntry { entries[offset(of: index)] }

  /// The entries from `first` through `last`.
  func slice(_ first: UInt64, _ last: UInt64) -> ArraySlice<RaftEntry> {
    precondition(
      first > baseIndex && last <= lastIndex && first <= last + 1,
      "entries \(first)...\(last) of \(baseIndex + 1)...\(lastIndex)")
    return entries[offset(of: first)..<(offset(of: last) + 1)]
  }

  /// Returns the last index of a batch that starts at `first`: as many entries as the limits allow,
  /// but at least one.
  func batchEnd(from first: UInt64, bytesMax: Int, countMax: Int) -> UInt64 {
    var last = first
    var bytes = entry(at: first).byteCount
    while last < lastIndex, last - first + 1 < UInt64(countMax) {
      bytes += entry(at: last + 1).byteCount
      if bytes > bytesMax { break }
      last += 1
    }
    return last
  }

  mutating func append(_ entry: RaftEntry) {
    precondition(
      entry.index == lastIndex + 1 && entry.term >= lastTerm,
      "entry \(entry.index) of term \(entry.term) behind \(lastIndex) of \(lastTerm)")
    entries.append(entry)
  }

  mutating func append(contentsOf new: ArraySlice<RaftEntry>) {
    guard let first = new.first else { return }
    precondition(
      first.index == lastIndex + 1 && first.term >= lastTerm,
      "entry \(first.index) of term \(first.term) behind \(lastIndex) of \(lastTerm)")
    entries.append(contentsOf: new)
  }

  /// Removes the entries after `index`.
  mutating func truncate(after index: UInt64) {
    precondition(
      index >= baseIndex && index <= lastIndex,
      "entries after \(index) of \(baseIndex + 1)...\(lastIndex)")
    entries.removeSubrange((offset(of: index) + 1)...)
  }

  /// Discards the entries through `index`, which becomes the base.
  mutating func compact(through index: UInt64) {
    guard index > baseIndex else { return }
    precondition(index <= lastIndex, "compaction through \(index) of \(lastIndex)")
    let term = entry(at: index).term
    entries.removeSubrange(..<(offset(of: index) + 1))
    baseIndex = index
    baseTerm = term
  }

  /// Discards all entries and restarts the log after a snapshot's last entry.
  mutating func reset(index: UInt64, term: UInt64) {
    entries.removeAll()
    baseIndex = index
    baseTerm = term
  }

  /// Returns the last index at or before `index` whose term is at most `term`, or the base if there
  /// is none. Two logs match at most up to the smaller of their results.
  func lastIndex(through index: UInt64, termAtMost term: UInt64) -> UInt64 {
    let batchEnd = min(index, lastIndex)
    guard batchEnd > baseIndex else { return batchEnd }
    let count = (0..<Int(batchEnd - baseIndex)).partitionPoint { entries[$0].term <= term }
    return baseIndex + UInt64(count)
  }

  private func offset(of index: UInt64) -> Int { Int(index) - Int(baseIndex) - 1 }
}
