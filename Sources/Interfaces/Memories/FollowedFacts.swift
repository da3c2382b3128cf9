internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// The facts about memories up to the last row that an engine has followed, behind a cache: the
/// catalog, replication and the next requests each read a new fact.
final class FollowedFacts {
  private static let tailMax = 256
  private static let memoriesMax = 1_024
  /// A memory with more facts is not cached.
  private static let factsPerMemoryMax = 8

  private let reader: FactReader
  /// The last row that was followed.
  private(set) var lastRow: Int64 = 0
  /// All facts after the row `tailStart`.
  private var tail: [FactReader.Found] = []
  private var tailStart: Int64 = 0
  /// All facts of some memories. For lookup alone.
  private var byMemory: [MemoryID: [FactReader.Found]] = [:]

  init(_ reader: FactReader) { self.reader = reader }

  /// Follows the rows that are there now, once `first` has run, which sees at least as many.
  func follow(after first: () throws -> Void) throws {
    let table = LiveTables.memoryFactSchema
    let new = try reader.facts(in: table, after: lastRow, limit: Self.tailMax)
    let isWhole = new.count < Self.tailMax
    let end = isWhole ? new.last?.row ?? lastRow : try reader.lastRow(of: table)
    try first()
    lastRow = end
    guard isWhole else { return (tail, tailStart, byMemory) = ([], end, [:]) }
    for found in new {
      guard let memory = found.fact.content?.memory, let known = byMemory[memory] else { continue }
      byMemory[memory] = known.count < Self.factsPerMemoryMax ? known + [found] : nil
    }
    tail += new
    guard tail.count > 2 * Self.tailMax else { return }
    tailStart = tail[Self.tailMax - 1].row
    tail.removeFirst(Self.tailMax)
  }

  /// The next facts after a row.
  func facts(after row: Int64, limit: Int) throws -> [FactReader.Found] {
    guard row >= tailStart else {
      return followed(try reader.facts(in: LiveTables.memoryFactSchema, after: row, limit: limit))
    }
    return Array(tail[tail.indices.partitionPoint { tail[$0].row <= row }...].prefix(limit))
  }

  /// All facts about a memory.
  func facts(about memory: MemoryID) throws -> [FactReader.Found] {
    try fewFacts(about: memory) ?? followed(reader.facts(about: memory, limit: .max))
  }

  /// At least the facts of `FactReader.lifecycle`.
  func lifecycle(of memory: MemoryID) throws -> [FactReader.Found] {
    try fewFacts(about: memory) ?? followed(reader.lifecycle(of: memory))
  }

  private func fewFacts(about memory: MemoryID) throws -> [FactReader.Found]? {
    if let known = byMemory[memory] { return known }
    let found = try reader.facts(about: memory, limit: Self.factsPerMemoryMax + 1)
    guard found.count <= Self.factsPerMemoryMax else { return nil }
    if byMemory.count >= Self.memoriesMax { byMemory.removeAll(keepingCapacity: true) }
    byMemory[memory] = followed(found)
    return byMemory[memory]
  }

  private func followed(_ found: [FactReader.Found]) -> [FactReader.Found] {
    found.filter { $0.row <= lastRow }
  }
}
