internal import MemoryStorage
internal import Primitives
internal import Records
internal import Retrieval
internal import TextSearch

/// The ready entries of one space, in memory for recall.
///
/// Its results are a function of the set of entries. A class: it is large, and changed in place.
final class SearchIndex {
  private struct Entry {
    let attributes: EntryAttributes
    let key: SessionKey
  }

  /// A memory's position within its session; session 0 means none.
  private struct SessionKey: Comparable {
    let session: Int64
    let position: ListPosition

    static func < (left: SessionKey, right: SessionKey) -> Bool {
      left.session != right.session ? left.session < right.session : left.position < right.position
    }
  }

  /// The reasons to check an entry even without a filter.
  private struct EntryFlags: OptionSet {
    let rawValue: UInt8

    static let timed = EntryFlags(rawValue: 1)
    /// The entry has, or had, the same content as another.
    static let duplicate = EntryFlags(rawValue: 2)
  }

  /// The similarity from which a memory is reported to a writer as a near-duplicate, in millionths.
  private static let similarityThreshold: Int32 = 900_000
  /// The limit on hits per recall; the requesting node reranks them by age.
  private static let hitsMax = 200
  /// The approximate size of an entry, excluding its terms and vectors.
  private static let entryBytes = 280

  /// The ID of the last loaded entry; `nil` once loading is complete.
  var loadedThrough: Int64? = 0
  /// While loading, the hashes of some queries that the postings could not serve.
  var waitingQueries: Set<Int> = []
  var lastUse: UInt64 = 0

  private var index: TextIndex
  /// Both arrays are indexed by the slots of `index`.
  private var entries: [Entry] = []
  private var flags: [EntryFlags] = []
  private var flaggedCount = 0
  private var facetCount = 0
  private var sessions = ChunkedMap<SessionKey, TextName>()
  /// The first entry and the entry count of each content hash. Used only for lookup.
  private var contents: [UInt64: (first: TextName, count: Int)] = [:]

  init(capacity: Int) {
    index = TextIndex(capacity: capacity)
    entries.reserveCapacity(capacity)
    contents.reserveCapacity(capacity)
  }

  var count: Int { entries.count }
  /// The number of entries without a vector of the embedding model.
  var unembeddedCount: Int { count - index.vectorCount }
  var byteCount: Int {
    index.byteCount + count * SearchIndex.entryBytes + facetCount * MemoryLayout<Facet>.stride
  }

  // MARK: Changes

  func insert(_ memory: MemoryID, _ record: EntryRecord, _ labels: EntryLabels, vector: TextVector?)
  {
    remove(memory)
    let name = TextName(memory)
    let attributes = record.attributes
    let key = SessionKey(session: labels.session, position: labels.position)
    index.insert(name, record.text, vector: vector)
    entries.append(Entry(attributes: attributes, key: key))
    flags.append([])
    facetCount += attributes.facets.count
    if attributes.isTimeDependent { add(.timed, to: name) }
    if key.session != 0 { sessions[key] = name }
    let group = contents[attributes.content] ?? (name, 0)
    contents[attributes.content] = (group.first, group.count + 1)
    if group.count > 0 { for name in [group.first, name] { add(.duplicate, to: name) } }
  }

  func setVector(_ vector: TextVector, of memory: MemoryID) {
    index.setVector(vector, of: TextName(memory))
  }

  func remove(_ memory: MemoryID) {
    guard let slot = index.slot(of: TextName(memory)) else { return }
    index.remove(TextName(memory))
    entries.swapAt(slot, count - 1)
    flags.swapAt(slot, count - 1)
    let entry = entries.removeLast()
    if !flags.removeLast().isEmpty { flaggedCount -= 1 }
    facetCount -= entry.attributes.facets.count
    sessions.removeValue(forKey: entry.key)
    let content = entry.attributes.content
    contents[content] = contents[content].flatMap { $0.count > 1 ? ($0.first, $0.count - 1) : nil }
    entries.shrinkIfSparse()
  }

  private func add(_ flag: EntryFlags, to name: TextName) {
    guard let slot = index.slot(of: name) else { return }
    if flags[slot].isEmpty { flaggedCount += 1 }
    flags[slot].insert(flag)
  }

  // MARK: Queries

  /// Returns the best matches of a query, best first, and the number of older duplicates omitted. A
  /// memory gains half the relevance of the better of its neighbours in its session: the answer in
  /// a conversation often lacks the words of the question before it.
  func recall(
    _ query: TextQuery, _ filter: MemoryFilter, at time: UInt64
  ) -> (hits: [SpaceHit], omitted: UInt32) {
    let (isAllowed, duplicates) = selection(filter, at: time)
    let neighbours = { [self] in filter.ignoresNeighbours ? [] : self.neighbours(of: $0) }
    let matches = index.search(query, count: 100, related: neighbours, where: isAllowed)
    let relevanceByName = Dictionary(
      uniqueKeysWithValues: matches.map {
        ($0.name, Ranking.relevance(coverage: $0.lexicalScore, cosine: $0.cosine))
      })
    let scoredHits = matches.compactMap { match -> (slot: Int, hit: SpaceHit)? in
      guard let slot = index.slot(of: match.name), let relevance = relevanceByName[match.name]
      else {
        return nil
      }
      let context = neighbours(slot).compactMap { relevanceByName[$0] }.max() ?? 0
      let weighted = (relevance + context / 2) * Int64(entries[slot].attributes.weight) / 1_000
      var hit = SpaceHit(MemoryID(match.name), at: entries[slot].key.position)
      hit.number = UInt32(Ranking.score(weighted))
      return hit.number > 0 ? (slot, hit) : nil
    }
    let topHits = scoredHits.sorted { $0.hit.isBetter(than: $1.hit) }.prefix(Self.hitsMax)
    let omitted = topHits.reduce(0) { $0 + (duplicates[entries[$1.slot].attributes.content] ?? 0) }
    return (topHits.map(\.hit), UInt32(omitted))
  }

  /// Returns the near-duplicates of a text, most similar first.
  func similar(to words: String) -> [(memory: MemoryID, similarity: Int32)] {
    guard count > 0 else { return [] }
    return index.similar(to: PreparedText(words), from: SearchIndex.similarityThreshold, count: 3)
      .map {
        (MemoryID($0.name), $0.similarity)
      }
  }

  /// Returns a predicate on slots (`nil` if all pass), and the number of excluded older duplicates
  /// per content hash.
  private func selection(
    _ filter: MemoryFilter, at time: UInt64
  ) -> (isAllowed: ((Int) -> Bool)?, duplicates: [UInt64: Int]) {
    let isUnfiltered = filter == MemoryFilter()
    if isUnfiltered && flaggedCount == 0 { return (nil, [:]) }
    let entries = entries
    let flags = flags
    let predicate = filter.predicate
    func passes(_ slot: Int) -> Bool {
      !entries[slot].attributes.hasExpired(at: time)
        && (filter.ignoresValidity || entries[slot].attributes.isValid(at: time))
        && (isUnfiltered || predicate(entries[slot].attributes, entries[slot].key.position.time))
    }
    var newestSlots: [UInt64: Int] = [:]
    var duplicates: [UInt64: Int] = [:]
    for slot in flags.indices where flags[slot].contains(.duplicate) && passes(slot) {
      let content = entries[slot].attributes.content
      if let other = newestSlots[content] {
        duplicates[content, default: 0] += 1
        if entries[slot].key.position < entries[other].key.position { continue }
      }
      newestSlots[content] = slot
    }
    let isAllowed = { (slot: Int) in
      if flags[slot].contains(.duplicate) {
        return newestSlots[entries[slot].attributes.content] == slot
      }
      if isUnfiltered, flags[slot].isEmpty { return true }
      return passes(slot)
    }
    return (isAllowed, duplicates)
  }

  /// Returns the previous and next memories in the same session.
  private func neighbours(of slot: Int) -> [TextName] {
    let key = entries[slot].key
    guard key.session != 0, let center = sessions.position(from: key) else { return [] }
    return [sessions.position(before: center), sessions.position(after: center)].compactMap {
      position in
      position.flatMap { sessions.key(at: $0).session == key.session ? sessions[$0] : nil }
    }
  }
}

extension Identifier where Kind == IndexedTextKind {
  fileprivate init(_ memory: MemoryID) { self.init(high: memory.high, low: memory.low) }
}

extension Identifier where Kind == MemoryKind {
  fileprivate init(_ name: TextName) { self.init(high: name.high, low: name.low) }
}
