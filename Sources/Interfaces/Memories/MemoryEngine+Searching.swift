internal import MemoryCore
internal import MemoryStorage
internal import Records
internal import Retrieval

/// The search indexes in memory. One is loaded from the catalog when it is first needed, or after a
/// start if it is large, and is then kept current.
extension MemoryEngine {
  /// From so many memories on the index of a space is loaded right after a start.
  static let loadedAtStartFrom = 2_048
  /// Entries for whose loading a recall waits rather than be answered from the postings.
  private static let awaitedEntriesMax = 16_384
  /// Bytes of all indexes but the largest, about, beyond which those go that were not used longest.
  private static let indexBytesMax = 256 << 20
  /// Indexes in memory at most.
  private static let indexesMax = 4_096

  /// The complete and current index of a space.
  func searchIndex(of space: SpaceID) throws -> SearchIndex {
    try evaluateAll(in: space)
    let index =
      try indexing.indexes[space] ?? SearchIndex(capacity: catalog.summary(of: space).count)
    indexing.indexes[space] = index
    indexing.useCount += 1
    index.lastUse = indexing.useCount
    // Indexes also grow by writes.
    if indexing.useCount.isMultiple(of: 1_024) { makeRoom() }
    guard index.loadedThrough != nil else { return index }
    // It is finished also if the request gives up.
    if !indexing.wanted.contains(space) { indexing.wanted.append(space) }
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
    indexing.wanted.removeAll { $0 == space }
    index.awaited = []
    // It visits every index, which would cost far more than loading a small one.
    if index.byteCount > MemoryEngine.indexBytesMax / 4_096
      || indexing.indexes.count > MemoryEngine.indexesMax
    {
      makeRoom()
    }
    // A damaged record has marked its entry.
    try evaluateAll(in: space)
    return index
  }

  /// The index that answers a recall: the complete one or, while that takes long to load, one of
  /// candidates from the postings, together with the statistics of the whole space.
  func searchIndex(
    for terms: [UInt64], _ question: SpaceQuery
  ) throws -> (index: SearchIndex, statistics: TermStatistics?) {
    do {
      return (try searchIndex(of: question.space), nil)
    } catch MemoryEngineFault.indexing {
      let name = terms.hashValue ^ question.filter.hashValue
      // One recall a round, so that other spaces get their turn.
      guard let index = indexing.indexes[question.space], index.loadedThrough != nil,
        !index.awaited.contains(name),
        try catalog.summary(of: question.space).count - index.count
          > MemoryEngine.awaitedEntriesMax,
        indexing.recalledFromDisk.insert(question.space).inserted
      else { throw MemoryEngineFault.indexing }
      if let partial = try partialIndex(for: terms, question) { return partial }
      if index.awaited.count < 1_024 { index.awaited.insert(name) }
      throw MemoryEngineFault.indexing
    }
  }

  /// The index for a hint that is not worth waiting for; it may lack the latest writes.
  func searchIndexAtHand(of space: SpaceID) throws -> SearchIndex? {
    let isSmall = try catalog.summary(of: space).count <= MemoryEngine.loadedAtStartFrom
    guard isSmall || indexing.indexes[space] != nil else { return nil }
    do {
      return try searchIndex(of: space)
    } catch MemoryEngineFault.indexing {
      return indexing.indexes[space]
    }
  }

  /// Goes on with the first index that is wanted. One that nobody has asked for needs free room.
  func loadWanted() throws {
    guard let space = indexing.wanted.first else { return }
    let hasRoom = { [self] in
      indexing.indexes.values.reduce(0) { $0 + $1.byteCount } < MemoryEngine.indexBytesMax / 2
    }
    if indexing.indexes[space] != nil || replication.isReplica(of: space) && hasRoom() {
      _ = try searchIndex(of: space)
    }
    indexing.wanted.removeAll { $0 == space }
  }

  func closeIndex(of space: SpaceID) { indexing.indexes[space] = nil }

  /// The largest index does not count, so that a full space and others can be used in turn.
  private func makeRoom() {
    let sizes = indexing.indexes.mapValues(\.byteCount)
    let largest = sizes.max { $0.value < $1.value }
    var byteCount = sizes.values.reduce(0, +)
    let limit = MemoryEngine.indexBytesMax + (largest?.value ?? 0)
    guard byteCount > limit || sizes.count > MemoryEngine.indexesMax else { return }
    for (space, index) in indexing.indexes.sorted(by: { $0.value.lastUse < $1.value.lastUse })
    where index.loadedThrough == nil && index.lastUse < indexing.useCount {
      // Half of them go at once, so that the next ones need not be looked at for long.
      guard byteCount > limit || indexing.indexes.count > MemoryEngine.indexesMax / 2 else {
        return
      }
      byteCount -= sizes[space] ?? 0
      closeIndex(of: space)
    }
  }
}
