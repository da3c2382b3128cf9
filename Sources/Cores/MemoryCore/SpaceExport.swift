package import OperationCore
internal import Primitives
package import Records

/// The order in which a space is exported: a snapshot of which memories were current, each with
/// everything that belongs to it. Building it is O(n log n); a page then costs what it holds.
///
/// Invariants:
/// - **E1** Every memory that was current at `asOfMilliseconds` is exported once, the latest first,
///   also if it is replaced while the export runs. What is forgotten meanwhile is left out.
/// - **E2** A replaced memory comes before those that replace it, and every memory before its uses.
/// - **E3** Nodes that hold the same operations have the same order, so a cursor works at any node.
package struct SpaceExport: Sendable {
  /// Where a page begins: at a current memory, after so many of its items.
  package struct Cursor: Hashable, Sendable {
    /// The current memory.
    package let memory: MemoryID
    /// How many of its items are on earlier pages.
    package let offset: Int

    /// Names a place.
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
    case memory(MemoryID)
    case use(CountKey)
    case link(source: MemoryID, target: MemoryID, relation: String)
    case observation(CountKey)
  }

  /// The time of the snapshot, in milliseconds since 1970.
  package let asOfMilliseconds: UInt64
  /// The current memories in order, with where their items begin.
  private var heads: [(milliseconds: UInt64, memory: MemoryID, start: Int)] = []
  private var items: [Item] = []

  /// Orders a space as it was at a time. Memories that have expired by `now` are left out.
  package init(of contents: SpaceContents, asOfMilliseconds asOf: UInt64, now: UInt64) {
    asOfMilliseconds = asOf
    // order: sorted below
    for (name, entry) in contents.entries {
      guard let time = entry.card?.stamp.time.milliseconds, time <= asOf,
        entry.replacement.map({ $0.stamp.time.milliseconds > asOf }) ?? true,
        let summary = contents.memory(name), summary.original == nil, !summary.isForgotten,
        !summary.isOver(at: now)
      else { continue }
      heads.append((time, name, 0))
    }
    heads.sort { ($0.milliseconds, $0.memory) > ($1.milliseconds, $1.memory) }
    var exported = Set(heads.map(\.memory))
    let families = heads.map { SpaceExport.family(of: $0.memory, in: contents, &exported) }
    let counts = SpaceExport.counts(in: contents, among: exported, asOf: asOf)
    for (place, family) in families.enumerated() {
      heads[place].start = items.count
      items += family.map { .memory($0) }
      for memory in family {
        items += (counts[memory] ?? []).sorted { $0.stamp < $1.stamp }.map(\.item)
        items += SpaceExport.links(from: memory, in: contents, among: exported)
      }
    }
  }

  /// Returns the page at a cursor, or the first one, with the cursor of the next; `nil` if the
  /// cursor's memory is unknown here. The items of one memory are split only if they fill a page.
  package func page(
    at cursor: Cursor?, of contents: SpaceContents, itemsMax: Int, textBytesMax: Int
  ) -> (entries: [Entry], next: Cursor?)? {
    guard let (first, skipped) = position(of: cursor, in: contents) else { return nil }
    var entries: [Entry] = []
    var (itemCount, byteCount) = (0, 0)
    for place in first..<heads.count {
      guard let head = contents.memory(heads[place].memory), !head.isForgotten else { continue }
      let start = heads[place].start
      let end = place + 1 < heads.count ? heads[place + 1].start : items.count
      var entry = Entry(memory: head)
      for index in min(end, start + (place == first ? skipped : 0))..<end {
        if itemCount >= itemsMax || byteCount >= textBytesMax {
          let offset = entries.isEmpty ? index - start : 0
          if case .memory = items[index] { entry.historyContinues = true }
          return (
            entries.isEmpty ? [entry] : entries, Cursor(memory: head.card.memory, offset: offset)
          )
        }
        itemCount += 1
        byteCount += SpaceExport.add(items[index], of: contents, to: &entry)
      }
      entries.append(entry)
    }
    return (entries, nil)
  }

  private func position(of cursor: Cursor?, in contents: SpaceContents) -> (Int, Int)? {
    guard let cursor else { return (0, 0) }
    guard let time = contents.memory(cursor.memory)?.stamp.time.milliseconds else { return nil }
    var (low, high) = (0, heads.count)
    while low < high {
      let middle = (low + high) / 2
      if (heads[middle].milliseconds, heads[middle].memory) > (time, cursor.memory) {
        low = middle + 1
      } else {
        high = middle
      }
    }
    return (low, low < heads.count && heads[low].memory == cursor.memory ? cursor.offset : 0)
  }

  /// Adds an item to an entry, and returns the size of its text.
  private static func add(_ item: Item, of contents: SpaceContents, to entry: inout Entry) -> Int {
    switch item {
    case .memory(let memory):
      guard let summary = contents.memory(memory) else { return 0 }
      if memory != entry.memory.card.memory { entry.history.append(summary) }
      return summary.textByteCount
    case .use(let key):
      if let use = contents.uses[key]?.use { entry.uses.append(use) }
    case .link(let source, let target, let relation):
      entry.links.append(contents.claims(from: source, to: target, relation: relation))
    case .observation(let key):
      if let found = contents.observations[key]?.observation { entry.observations.append(found) }
    }
    return 0
  }

  /// A memory after all that it replaces (E2), except what an earlier one has taken along.
  private static func family(
    of head: MemoryID, in contents: SpaceContents, _ exported: inout Set<MemoryID>
  ) -> [MemoryID] {
    var family: [MemoryID] = []
    var path = [(memory: head, visited: 0)]
    while let (memory, visited) = path.popLast() {
      let replaced = contents.entries[memory]?.card?.card.replaced ?? []
      guard visited < replaced.count else {
        // A forgotten one matters only as the way to older ones.
        if !replaced.isEmpty || memory == head || contents.memory(memory)?.isForgotten == false {
          family.append(memory)
        }
        continue
      }
      path.append((memory, visited + 1))
      let older = replaced[visited]
      if contents.entries[older]?.card != nil, exported.insert(older).inserted {
        path.append((older, 0))
      }
    }
    return family
  }

  /// Uses and observations by the memory that they begin at, in no order.
  private static func counts(
    in contents: SpaceContents, among exported: Set<MemoryID>, asOf: UInt64
  ) -> [MemoryID: [(stamp: OperationStamp, item: Item)]] {
    var counts: [MemoryID: [(stamp: OperationStamp, item: Item)]] = [:]
    // order: the caller sorts by stamp
    for (key, found) in contents.uses
    where found.stamp.time.milliseconds <= asOf && contents.isKept(key.memory) {
      counts[key.memory, default: []].append((found.stamp, .use(key)))
    }
    // order: the caller sorts by stamp
    for (key, found) in contents.observations
    where found.stamp.time.milliseconds <= asOf && exported.contains(found.observation.target) {
      guard contents.isKept(key.memory), contents.isKept(found.observation.target) else { continue }
      counts[key.memory, default: []].append((found.stamp, .observation(key)))
    }
    return counts
  }

  private static func links(
    from source: MemoryID, in contents: SpaceContents, among exported: Set<MemoryID>
  ) -> [Item] {
    guard let claims = contents.entries[source]?.links, !claims.isEmpty, contents.isKept(source)
    else { return [] }
    let names = claims.map { ($0.link.target, $0.link.relation) }.sorted { $0 < $1 }
    return names.indices.compactMap { place in
      let (target, relation) = names[place]
      guard place == 0 || names[place - 1] != names[place], exported.contains(target),
        contents.isKept(target)
      else { return nil }
      return .link(source: source, target: target, relation: relation)
    }
  }
}

extension SpaceContents {
  /// The time of the latest memory, use or observation, in milliseconds since 1970. O(n).
  package var latestMilliseconds: UInt64 {
    // order: a maximum
    let stamps = [
      entries.lazy.compactMap { $0.value.card?.stamp }.max(), uses.lazy.map(\.value.stamp).max(),
      observations.lazy.map(\.value.stamp).max(),
    ]
    return stamps.compactMap(\.self).max()?.time.milliseconds ?? 0
  }

  /// What agents claim of one link, ascending by agent.
  package func claims(from source: MemoryID, to target: MemoryID, relation: String) -> [MemoryLink]
  {
    (entries[source]?.links ?? []).filter {
      $0.link.target == target && $0.link.relation == relation
    }
    .map(\.link).sorted { $0.agent < $1.agent }
  }

  /// Whether a use was counted.
  package func hasUse(_ request: CountRequestID, of memory: MemoryID) -> Bool {
    uses[CountKey(request: request, memory: memory)] != nil
  }

  /// Whether an observation was counted.
  package func hasObservation(_ request: CountRequestID, from memory: MemoryID) -> Bool {
    observations[CountKey(request: request, memory: memory)] != nil
  }

  /// Whether an agent has ever said that it supports an insight, or that it does not.
  package func hasOpinion(of agent: AgentID, on memory: MemoryID) -> Bool {
    entries[memory]?.supporters[agent] != nil
  }

  /// The memory that replaces one, even if that one has no card yet.
  package func replacement(of memory: MemoryID) -> MemoryID? {
    entries[memory]?.replacement?.memory
  }

  fileprivate func isKept(_ name: MemoryID) -> Bool { memory(name)?.isForgotten == false }
}
