internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// A cache of memory facts (stored operations on memories), up to the last row that the engine has
/// processed. It avoids rereading each new fact for the catalog, replication and later requests.
final class FactCache {
  private static let tailMax = 256
  private static let memoriesMax = 1_024
  /// A memory with more facts is not cached.
  private static let factsPerMemoryMax = 8

  private let reader: FactReader
  /// The last visible row.
  private(set) var lastRow: Int64 = 0
  /// All facts after the row `tailStart`.
  private var tail: [FactReader.FactRow] = []
  private var tailStart: Int64 = 0
  /// All facts of the cached memories. Used only for lookup.
  private var byMemory: [MemoryID: [FactReader.FactRow]] = [:]

  init(_ reader: FactReader) { self.reader = reader }

  /// Makes the current rows visible after running `prepare`, which sees at least those rows.
  func advance(after prepare: () throws -> Void) throws {
    let table = LiveTables.memoryFactSchema
    let newFacts = try reader.facts(in: table, after: lastRow, limit: Self.tailMax)
    let isComplete = newFacts.count < Self.tailMax
    let end = isComplete ? newFacts.last?.row ?? lastRow : try reader.lastRow(of: table)
    try prepare()
    lastRow = end
    guard isComplete else { return invalidate() }
    for entry in newFacts {
      guard let memory = entry.fact.content?.memory, let cached = byMemory[memory] else { continue }
      byMemory[memory] = cached.count < Self.factsPerMemoryMax ? cached + [entry] : nil
    }
    tail += newFacts
    guard tail.count > 2 * Self.tailMax else { return }
    tailStart = tail[Self.tailMax - 1].row
    tail.removeFirst(Self.tailMax)
  }

  /// Empties the cache, because facts were removed.
  func invalidate() {
    tail = []
    tailStart = lastRow
    byMemory = [:]
  }

  /// Returns the facts after `row`.
  func facts(after row: Int64, limit: Int) throws -> [FactReader.FactRow] {
    guard row >= tailStart else {
      return visible(try reader.facts(in: LiveTables.memoryFactSchema, after: row, limit: limit))
    }
    return Array(tail[tail.indices.partitionPoint { tail[$0].row <= row }...].prefix(limit))
  }

  /// Returns all facts about a memory.
  func facts(about memory: MemoryID) throws -> [FactReader.FactRow] {
    try cachedFacts(about: memory) ?? visible(reader.facts(about: memory, limit: .max))
  }

  /// Returns a superset of `FactReader.lifecycle`.
  func lifecycle(of memory: MemoryID) throws -> [FactReader.FactRow] {
    try cachedFacts(about: memory) ?? visible(reader.lifecycle(of: memory))
  }

  private func cachedFacts(about memory: MemoryID) throws -> [FactReader.FactRow]? {
    if let cached = byMemory[memory] { return cached }
    let rows = try reader.facts(about: memory, limit: Self.factsPerMemoryMax + 1)
    guard rows.count <= Self.factsPerMemoryMax else { return nil }
    if byMemory.count >= Self.memoriesMax { byMemory.removeAll(keepingCapacity: true) }
    byMemory[memory] = visible(rows)
    return byMemory[memory]
  }

  private func visible(_ rows: [FactReader.FactRow]) -> [FactReader.FactRow] {
    rows.filter { $0.row <= lastRow }
  }
}
