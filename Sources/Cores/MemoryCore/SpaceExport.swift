package import Operations
package import Records

/// The items that are exported with one memory: its history, and their uses, links and
/// observations, as they were at a time.
///
/// Invariants:
/// - **E1** Every memory that was current at that time is exported once, the latest first, even if
///   it is replaced during the export. Memories forgotten meanwhile are omitted.
/// - **E2** A replaced memory comes before those that replace it, and every memory before its uses.
/// - **E3** Nodes that hold the same operations have the same order, so a cursor works at any node.
///
/// `ExportImportTests` checks E1, and `MemoryEngineTests` checks E3.
package struct SpaceExport: Sendable {
  /// The start of a page: a current memory and an offset into its items.
  package struct Cursor: Hashable, Sendable {
    /// The current memory.
    package let memory: MemoryID
    /// The number of its items on earlier pages.
    package let offset: Int

    package init(memory: MemoryID, offset: Int) {
      self.memory = memory
      self.offset = offset
    }
  }

  /// A current memory with those of its items that fit a page.
  package struct Entry: Sendable {
    package let memory: MemorySummary
    /// Memories that it replaces, directly or not, the oldest first.
    package var history: [MemorySummary] = []
    /// Whether the next page has more of its history.
    package var historyContinues = false
    /// Uses of the memory and of its history.
    package var uses: [MemoryUse] = []
    /// Outgoing links of the memory and its history, each with the claims of all agents.
    package var links: [[MemoryLink]] = []
    /// Observations whose source is the memory or its history.
    package var observations: [MemoryObservation] = []
  }

  private enum Item {
    case memory(MemorySummary)
    case use(MemoryUse)
    case link([MemoryLink])
    case observation(MemoryObservation)
  }

  /// The current version of the memory.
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
    let lineage = try lineage(reader)
    precondition(lineage.last?.card.memory == memory, "E2: \(memory) precedes its history")
    items = lineage.map { .memory($0) }
    for version in lineage where !version.isForgotten {
      let id = version.card.memory
      try addItems(of: id, in: id == memory ? contents : reader.contents(id), reader)
    }
  }

  /// Returns the items from `offset` that fit the budget, and the offset of the first that does
  /// not. Deducts them from the budget.
  package func entry(
    from offset: Int, budget: inout (items: Int, textBytes: Int)
  ) -> (entry: Entry, next: Int?) {
    var entry = Entry(memory: head)
    for index in min(offset, count)..<count {
      guard budget.items > 0, budget.textBytes > 0 else {
        if case .memory = items[index] { entry.historyContinues = true }
        return (entry, index)
      }
      budget.items -= 1
      switch items[index] {
      case .memory(let summary):
        if summary.card.memory != head.card.memory { entry.history.append(summary) }
        budget.textBytes -= summary.textByteCount
      case .use(let use): entry.uses.append(use)
      case .link(let claims): entry.links.append(claims)
      case .observation(let observation): entry.observations.append(observation)
      }
    }
    return (entry, nil)
  }

  /// Returns the replaced versions and then the memory (E2), except versions exported with a newer
  /// memory.
  private func lineage(_ reader: SpaceReader) throws -> [MemorySummary] {
    // An import would make a version current unless its successor lists it.
    func predecessors(of memory: MemorySummary) throws -> ArraySlice<MemorySummary> {
      try reader.predecessors(of: memory.card).reversed().filter {
        memory.predecessors.contains($0.card.memory)
      }[...]
    }
    var lineage: [MemorySummary] = []
    var seen: Set<MemoryID> = [head.card.memory]
    var path = [(memory: head, older: try predecessors(of: head), gap: 0)]
    while var step = path.popLast() {
      guard let older = step.older.popFirst() else {
        // A forgotten version matters only as a path to older ones.
        if !step.memory.predecessors.isEmpty || !step.memory.isForgotten {
          lineage.append(step.memory)
        }
        continue
      }
      path.append(step)
      let gap = older.isForgotten ? step.gap + 1 : 0
      guard gap <= SpaceReader.gapMax, seen.insert(older.card.memory).inserted,
        try !isExportedEarlier(older, besides: step.memory.card.memory, reader)
      else { continue }
      path.append((older, try predecessors(of: older), gap))
    }
    return lineage
  }

  /// Returns whether `older` is in the history of another current memory that is exported before
  /// `head`.
  private func isExportedEarlier(
    _ older: MemorySummary, besides successor: MemoryID, _ reader: SpaceReader
  ) throws -> Bool {
    let id = older.card.memory
    return try (reader.contents(id).entries[id]?.replacements ?? []).contains { _, other in
      guard other != successor else { return false }
      let otherHead = try reader.contents(other).head(other, asOf: asOfMilliseconds, now: now)
      return otherHead.map { head.stamp < $0.stamp } ?? false
    }
  }

  private mutating func addItems(
    of memory: MemoryID, in contents: SpaceContents, _ reader: SpaceReader
  ) throws {
    var isExported: [MemoryID: Bool] = [:]
    func canLink(to target: MemoryID) throws -> Bool {
      if let cachedResult = isExported[target] { return cachedResult }
      let found = try reader.memory(target).map { [asOfMilliseconds, now] in
        !$0.isForgotten && $0.stamp.time.milliseconds <= asOfMilliseconds
          && ($0.replacement != nil || !$0.isExpired(at: now))
      }
      isExported[target] = found ?? false
      return found ?? false
    }
    var counts: [(stamp: OperationStamp, item: Item)] = []
    // order: sorted below
    for (key, found) in contents.uses where key.memory == memory {
      counts.append((found.stamp, .use(found.use)))
    }
    // order: sorted below
    for (key, found) in contents.observations where key.memory == memory {
      guard try canLink(to: found.observation.target) else { continue }
      counts.append((found.stamp, .observation(found.observation)))
    }
    let links = try contents.links(at: memory).filter {
      try $0[0].source == memory && canLink(to: $0[0].target)
    }
    items += counts.filter { $0.stamp.time.milliseconds <= asOfMilliseconds }
      .sorted { $0.stamp < $1.stamp }.map(\.item)
    items += links.map { .link($0) }
  }
}

extension SpaceContents {
  /// A memory, if it was current at a time, and is neither forgotten nor expired now.
  fileprivate func head(_ id: MemoryID, asOf: UInt64, now: UInt64) -> MemorySummary? {
    guard let summary = memory(id), summary.stamp.time.milliseconds <= asOf,
      entries[id]?.replacements.first.map({ $0.stamp.time.milliseconds > asOf }) ?? true,
      summary.original == nil, summary.card.form != .transcript, !summary.isForgotten,
      !summary.isExpired(at: now)
    else { return nil }
    return summary
  }
}
