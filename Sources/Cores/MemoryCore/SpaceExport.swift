package import Operations
package import Records

/// The items that are exported with one memory: its history, and their uses, links and
/// observations, as they were at a time.
///
/// Invariants:
/// - **E1** Every memory that was current at that time is exported once, the latest first, also if
///   it is replaced while the export runs. What is forgotten meanwhile is left out.
/// - **E2** A replaced memory comes before those that replace it, and every memory before its uses.
/// - **E3** Nodes that hold the same operations have the same order, so a cursor works at any node.
///
/// `ExportImportTests` checks E1.
package struct SpaceExport: Sendable {
  /// Where a page begins: at a current memory, after so many of its items.
  package struct Cursor: Hashable, Sendable {
    /// The current memory.
    package let memory: MemoryID
    /// How many of its items are on earlier pages.
    package let offset: Int

    package init(memory: MemoryID, offset: Int) {
      self.memory = memory
      self.offset = offset
    }
  }

  /// A current memory with those of its items that fit a page.
  package struct Entry: Sendable {
    /// The memory.
    package let memory: MemorySummary
    /// Memories that it replaces, directly or not, the oldest first.
    package var history: [MemorySummary] = []
    /// Whether the next page has more of its history.
    package var historyContinues = false
    /// Uses of the memory and of its history.
    package var uses: [MemoryUse] = []
    /// Links that begin at these, each with the claims of all agents.
    package var links: [[MemoryLink]] = []
    /// Observations that begin at these.
    package var observations: [MemoryObservation] = []
  }

  private enum Item {
    case memory(MemorySummary)
    case use(MemoryUse)
    case link([MemoryLink])
    case observation(MemoryObservation)
  }

  /// The memory.
  package let head: MemorySummary
  /// The time of the snapshot, in milliseconds since 1970.
  package let asOfMilliseconds: UInt64
  private let now: UInt64
  private var items: [Item] = []

  /// The number of items.
  package var count: Int { items.count }

  /// Collects the items of a memory; `nil` unless it was current at `asOf` and has not expired by
  /// `now`.
  package init?(
    of memory: MemoryID, asOfMilliseconds asOf: UInt64, now: UInt64, _ reader: SpaceReader
  ) throws {
    let contents = try reader.contents(memory)
    guard let head = contents.head(memory, asOf: asOf, now: now) else { return nil }
    (self.head, asOfMilliseconds, self.now) = (head, asOf, now)
    let family = try family(reader)
    items = family.map { .memory($0) }
    for member in family where !member.isForgotten {
      let name = member.card.memory
      try addItems(of: name, in: name == memory ? contents : reader.contents(name), reader)
    }
  }

  /// Returns the items from an offset on as far as they fit the room, which they use up, and the
  /// offset of the first that does not.
  package func entry(
    from offset: Int, room: inout (items: Int, textBytes: Int)
  ) -> (entry: Entry, next: Int?) {
    var entry = Entry(memory: head)
    for index in min(offset, count)..<count {
      guard room.items > 0, room.textBytes > 0 else {
        if case .memory = items[index] { entry.historyContinues = true }
        return (entry, index)
      }
      room.items -= 1
      switch items[index] {
      case .memory(let summary):
        if summary.card.memory != head.card.memory { entry.history.append(summary) }
        room.textBytes -= summary.textByteCount
      case .use(let use): entry.uses.append(use)
      case .link(let claims): entry.links.append(claims)
      case .observation(let observation): entry.observations.append(observation)
      }
    }
    return (entry, nil)
  }

  /// The memory after all that it replaces (E2), except what a later one has taken along.
  private func family(_ reader: SpaceReader) throws -> [MemorySummary] {
    var family: [MemorySummary] = []
    var seen: Set<MemoryID> = [head.card.memory]
    var path = [(memory: head, older: try reader.replaced(by: head.card)[...], gap: 0)]
    while var step = path.popLast() {
      guard let older = step.older.popFirst() else {
        // A forgotten one matters only as the way to older ones.
        if !step.memory.card.replaced.isEmpty || !step.memory.isForgotten {
          family.append(step.memory)
        }
        continue
      }
      path.append(step)
      let gap = older.isForgotten ? step.gap + 1 : 0
      guard gap <= SpaceReader.gapMax, seen.insert(older.card.memory).inserted,
        try isTakenAlong(older, besides: step.memory.card.memory, reader) == false
      else { continue }
      path.append((older, try reader.replaced(by: older.card)[...], gap))
    }
    return family
  }

  /// Whether a memory is in the history of a current one that is exported before this one.
  private func isTakenAlong(
    _ older: MemorySummary, besides successor: MemoryID, _ reader: SpaceReader
  ) throws -> Bool {
    let name = older.card.memory
    return try (reader.contents(name).entries[name]?.replacements ?? []).contains { _, other in
      guard other != successor else { return false }
      let found = try reader.contents(other).head(other, asOf: asOfMilliseconds, now: now)
      return found.map { head.stamp < $0.stamp } ?? false
    }
  }

  private mutating func addItems(
    of memory: MemoryID, in contents: SpaceContents, _ reader: SpaceReader
  ) throws {
    var isKept: [MemoryID: Bool] = [:]
    func leads(to target: MemoryID) throws -> Bool {
      if let known = isKept[target] { return known }
      let found = try reader.memory(target).map { [asOfMilliseconds, now] in
        !$0.isForgotten && $0.stamp.time.milliseconds <= asOfMilliseconds
          && ($0.replacement != nil || !$0.isOver(at: now))
      }
      isKept[target] = found ?? false
      return found ?? false
    }
    var counts: [(stamp: OperationStamp, item: Item)] = []
    // order: sorted below
    for (key, found) in contents.uses where key.memory == memory {
      counts.append((found.stamp, .use(found.use)))
    }
    // order: sorted below
    for (key, found) in contents.observations where key.memory == memory {
      guard try leads(to: found.observation.target) else { continue }
      counts.append((found.stamp, .observation(found.observation)))
    }
    let links = try contents.links(at: memory).filter {
      try $0[0].source == memory && leads(to: $0[0].target)
    }
    items += counts.filter { $0.stamp.time.milliseconds <= asOfMilliseconds }
      .sorted { $0.stamp < $1.stamp }.map(\.item)
    items += links.map { .link($0) }
  }
}

extension SpaceContents {
  /// A memory, if it was current at a time, and is neither forgotten nor expired now.
  fileprivate func head(_ name: MemoryID, asOf: UInt64, now: UInt64) -> MemorySummary? {
    guard let summary = memory(name), summary.stamp.time.milliseconds <= asOf,
      entries[name]?.replacements.first.map({ $0.stamp.time.milliseconds > asOf }) ?? true,
      summary.original == nil, summary.card.form != .transcript, !summary.isForgotten,
      !summary.isOver(at: now)
    else { return nil }
    return summary
  }
}
