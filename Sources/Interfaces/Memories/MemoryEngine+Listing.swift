internal import Primitives
internal import CoreKit
internal import MemoryCore
internal import MemoryStorage
internal import Operations
internal import Records

/// Listings of memories, sessions and key versions, using the catalog's labels: hashed facets that
/// act as secondary index keys.
extension MemoryEngine {
  /// The limit on entries that a filter may skip in one response.
  private static let skippedMax = 1_024

  /// Fills a page by scanning, in order, the entries with the filter's most selective label.
  func page(
    of query: SpaceQuery, beyond position: ListPosition?, count: Int, isAscending: Bool,
    into response: inout SpaceResponse
  ) throws {
    let space = query.space
    let filter = query.filter
    let predicate = query.filter.predicate
    let facet = filter.required.first ?? (filter.forms.count == 1 ? Facet(filter.forms[0]) : nil)
    var label = facet.map { self.label($0) } ?? MemoryCatalog.everything
    if case .superseded = query.kind { label = EntryLabels.superseded(label) }
    let lowerBound = ListPosition(time: filter.since, sequence: .min, tiebreaker: .min)
    let upperBound = ListPosition(time: filter.until, sequence: .max, tiebreaker: .max)
    var cursor =
      isAscending
      ? max(lowerBound, position ?? lowerBound) : min(upperBound, position ?? upperBound)
    var skipped = 0
    while response.hits.count < count {
      let limit = max(count - response.hits.count, min(skipped, 256))
      let entries = try catalog.entries(
        labeled: label, in: space, beyond: cursor, isAscending: isAscending, limit: limit)
      for entry in entries where response.hits.count < count {
        cursor = entry.labels.position
        guard lowerBound < cursor, cursor < upperBound else { return }
        // The entry is evaluated again before the query is retried.
        guard let attributes = try record(of: entry)?.attributes else {
          throw MemoryEngineFault.indexing
        }
        guard !attributes.hasExpired(at: query.atMilliseconds), predicate(attributes, cursor.time)
        else {
          skipped += 1
          continue
        }
        response.hits.append(SpaceHit(entry.memory, at: cursor))
      }
      if entries.count < limit { return }
      if skipped >= MemoryEngine.skippedMax, response.hits.count < count {
        response.scannedThrough = cursor
        return
      }
    }
  }

  /// Returns the next page of sessions, most recently active first.
  func sessions(in space: SpaceID, beyond position: ListPosition?, count: Int) throws
    -> [SpaceHit]
  {
    try catalog.entries(
      labeled: MemoryCatalog.sessionHeads, in: space,
      beyond: position ?? ListPosition(time: .max, sequence: 0, tiebreaker: 0), isAscending: false,
      limit: count
    ).map { head in
      let facet = try record(of: head)?.attributes.facets.first { $0.name == Facet.session }
      guard case .text(let name)? = facet?.value else { throw MemoryEngineFault.indexing }
      var hit = SpaceHit(head.memory, at: head.labels.position)
      hit.number = UInt32(try catalog.count(labeled: head.labels.session, in: space))
      hit.text = Array(name.utf8)
      return hit
    }
  }

  /// Returns an author's current memories under the given keys, at most as many per key as a card
  /// can replace.
  func versions(of keys: [String], by author: AgentID?, in space: SpaceID) throws -> [SpaceHit] {
    try keys.enumerated().flatMap { index, key in
      try catalog.lastEntries(
        labeled: label(Facet(Facet.key, .text(key)), by: author), in: space,
        limit: OperationLimits.replaced.upperBound
      ).map {
        var hit = SpaceHit($0.memory)
        hit.number = UInt32(index)
        return hit
      }
    }
  }

  /// Returns the hidden and superseded versions of the keys of current `memories`, each with the
  /// index of its memory.
  func hiddenVersions(by memories: [MemoryID], in space: SpaceID) throws -> [SpaceHit] {
    var hits: [SpaceHit] = []
    for (index, memory) in memories.enumerated() where hits.count < SpaceResponse.hitsMax {
      guard let entry = try catalog.entry(of: memory, in: space), entry.state == .ready,
        entry.labels.version != 0
      else { continue }
      hits += try catalog.lastEntries(
        labeled: EntryLabels.superseded(entry.labels.version), in: space,
        limit: SpaceResponse.hitsMax - hits.count
      ).map {
        var hit = SpaceHit($0.memory)
        hit.number = UInt32(index)
        return hit
      }
    }
    return hits
  }

  /// Returns the operations that supersede hidden versions. They are repeated once a second until
  /// they are applied.
  func overwrites(at now: Instant) throws -> [MemoryOperation] {
    guard replication.view.isCaughtUp else { return [] }
    if let last = indexing.overwrittenAt, now < last + .seconds(1) { return [] }
    return try catalog.hiddenEntries(limit: 256).compactMap { entry in
      indexing.overwrittenAt = now
      let space = entry.space
      let reader = try reader(of: space)
      // An entry that is stale may turn out not to be the winner.
      guard
        let last = try catalog.lastEntries(labeled: entry.labels.version, in: space, limit: 1)
          .first,
        last.state == .ready, let winner = try reader.memory(withText: last.memory),
        let loser = try reader.memory(withText: entry.memory), loser.replacement == nil,
        loser.card.memory != winner.card.memory
      else { return nil }
      return .overwrite(
        MemoryOverwrite(space: space, memory: loser.card.memory, successor: winner.card.memory))
    }
  }
}
