internal import MemoryCore
internal import MemoryStorage
internal import Records
internal import Retrieval

/// The in-memory search indexes. Each is loaded from the catalog on first use, or at startup if it
/// is large, and is then kept current.
extension MemoryEngine {
  /// The memory count above which a space's index is loaded at startup.
  static let preloadThreshold = 2_048
  /// The most unloaded entries that a recall waits for instead of using the postings.
  private static let awaitedEntriesMax = 16_384
  /// The approximate size limit of all indexes but the largest; the least recently used are
  /// evicted.
  private static let indexBytesMax = 256 << 20
  /// The limit on resident indexes.
  private static let indexesMax = 4_096

  /// Returns the complete and current index of a space.
  func searchIndex(of space: SpaceID) throws -> SearchIndex {
    try evaluateAll(in: space)
    let index =
      try indexing.indexes[space] ?? SearchIndex(capacity: catalog.summary(of: space).count)
    indexing.indexes[space] = index
    indexing.useCount += 1
    index.lastUse = indexing.useCount
    // Indexes also grow by writes.
    if indexing.useCount.isMultiple(of: 1_024) { evictIndexes() }
    guard index.loadedThrough != nil else { return index }
    // Loading continues even if the request gives up.
    if !indexing.pendingLoads.contains(space) { indexing.pendingLoads.append(space) }
    while let last = index.loadedThrough {
      let limit = try indexing.allowance(.load, for: space)
      let entries = try catalog.entries(.ready, in: space, after: last, limit: limit)
      for entry in entries {
        guard let record = try record(of: entry) else { continue }
        index.insert(entry.memory, record, entry.labels, vector: try vector(of: entry))
      }
      index.loadedThrough = entries.count < limit ? nil : entries.last?.id
      indexing.spend(entries.count, .load, for: space)
    }
    indexing.pendingLoads.removeAll { $0 == space }
    index.waitingQueries = []
    // Eviction visits every index, which would cost far more than loading a small one.
    if index.byteCount > MemoryEngine.indexBytesMax / 4_096
      || indexing.indexes.count > MemoryEngine.indexesMax
    {
      evictIndexes()
    }
    // A corrupt record has marked its entry as stale.
    try evaluateAll(in: space)
    return index
  }

  /// Returns the index for a recall: the complete one or, during a long load, a partial one built
  /// from the postings, with the statistics of the whole space.
  func searchIndex(
    for terms: [UInt64], _ query: SpaceQuery
  ) throws -> (index: SearchIndex, statistics: TermStatistics?) {
    do {
      return (try searchIndex(of: query.space), nil)
    } catch MemoryEngineFault.indexing {
      let queryHash = terms.hashValue ^ query.filter.hashValue
      // One recall per round, for fairness to other spaces.
      guard let index = indexing.indexes[query.space], index.loadedThrough != nil,
        !index.waitingQueries.contains(queryHash),
        try catalog.summary(of: query.space).count - index.count
          > MemoryEngine.awaitedEntriesMax,
        indexing.recalledFromDisk.insert(query.space).inserted
      else { throw MemoryEngineFault.indexing }
      if let partial = try partialIndex(for: terms, query) { return partial }
      if index.waitingQueries.count < 1_024 { index.waitingQueries.insert(queryHash) }
      throw MemoryEngineFault.indexing
    }
  }

  /// Returns the index without waiting, for best-effort hints; it may lack the latest writes.
  func availableSearchIndex(of space: SpaceID) throws -> SearchIndex? {
    let isSmall = try catalog.summary(of: space).count <= MemoryEngine.preloadThreshold
    guard isSmall || indexing.indexes[space] != nil else { return nil }
    do {
      return try searchIndex(of: space)
    } catch MemoryEngineFault.indexing {
      return indexing.indexes[space]
    }
  }

  /// Continues loading the first pending index. One that no request has used needs spare capacity.
  func loadNextIndex() throws {
    guard let space = indexing.pendingLoads.first else { return }
    let hasCapacity = { [self] in
      indexing.indexes.values.reduce(0) { $0 + $1.byteCount } < MemoryEngine.indexBytesMax / 2
    }
    if indexing.indexes[space] != nil || (replication.isReplica(of: space) && hasCapacity()) {
      _ = try searchIndex(of: space)
    }
    indexing.pendingLoads.removeAll { $0 == space }
  }

  func closeIndex(of space: SpaceID) { indexing.indexes[space] = nil }

  /// Evicts the least recently used indexes. The largest does not count toward the limit, so that
  /// alternating between a full space and others does not thrash.
  private func evictIndexes() {
    let sizes = indexing.indexes.mapValues(\.byteCount)
    let largest = sizes.max { $0.value < $1.value }
    var byteCount = sizes.values.reduce(0, +)
    let limit = MemoryEngine.indexBytesMax + (largest?.value ?? 0)
    guard byteCount > limit || sizes.count > MemoryEngine.indexesMax else { return }
    for (space, index) in indexing.indexes.sorted(by: { $0.value.lastUse < $1.value.lastUse })
    where index.loadedThrough == nil && index.lastUse < indexing.useCount {
      // Evicting down to half the count limit amortizes the scan.
      guard byteCount > limit || indexing.indexes.count > MemoryEngine.indexesMax / 2 else {
        return
      }
      byteCount -= sizes[space] ?? 0
      closeIndex(of: space)
    }
  }
}
