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
    let place: SessionPlace
  }

  /// Where a memory stands among those of its session; the session 0 is none.
  private struct SessionPlace: Comparable {
    let session: Int64
    let position: ListPosition

    static func < (left: SessionPlace, right: SessionPlace) -> Bool {
      left.session != right.session ? left.session < right.session : left.position < right.position
    }
  }

  /// Why an entry has to be looked at even without a filter.
  private struct Caveats: OptionSet {
    let rawValue: UInt8

    static let timed = Caveats(rawValue: 1)
    /// It has, or had, the content of another.
    static let repeated = Caveats(rawValue: 2)
  }

  /// From this similarity on a writer is told of a memory, in millionths.
  private static let similarFrom: Int32 = 900_000
  /// Findings of one recall at most; the asking node ranks them again by age.
  private static let findingsMax = 200
  /// Bytes of memory that an entry takes beside its words and vectors, about.
  private static let entryBytes = 280

  /// The number of the last entry that was loaded; `nil` once all are.
  var loadedThrough: Int64? = 0
  /// While it loads: the hashes of some questions that the postings could not answer.
  var awaited: Set<Int> = []
  var lastUse: UInt64 = 0

  private var index: TextIndex
  /// Both by the slots of `index`.
  private var entries: [Entry] = []
  private var caveats: [Caveats] = []
  private var caveatCount = 0
  private var facetCount = 0
  private var sessions = ChunkedMap<SessionPlace, TextName>()
  /// For each content the entry that had it first, and how many have it. For lookup alone.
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
    let (name, attributes) = (TextName(memory), record.attributes)
    let place = SessionPlace(session: labels.session, position: labels.position)
    index.insert(name, record.text, vector: vector)
    entries.append(Entry(attributes: attributes, place: place))
    caveats.append([])
    facetCount += attributes.facets.count
    if attributes.isTimed { add(.timed, to: name) }
    if place.session != 0 { sessions[place] = name }
    let known = contents[attributes.content] ?? (name, 0)
    contents[attributes.content] = (known.first, known.count + 1)
    if known.count > 0 { for name in [known.first, name] { add(.repeated, to: name) } }
  }

  func setVector(_ vector: TextVector, of memory: MemoryID) {
    index.setVector(vector, of: TextName(memory))
  }

  func remove(_ memory: MemoryID) {
    guard let slot = index.slot(of: TextName(memory)) else { return }
    index.remove(TextName(memory))
    entries.swapAt(slot, count - 1)
    caveats.swapAt(slot, count - 1)
    let entry = entries.removeLast()
    if !caveats.removeLast().isEmpty { caveatCount -= 1 }
    facetCount -= entry.attributes.facets.count
    sessions.removeValue(forKey: entry.place)
    let content = entry.attributes.content
    contents[content] = contents[content].flatMap { $0.count > 1 ? ($0.first, $0.count - 1) : nil }
    entries.shrinkIfSparse()
  }

  private func add(_ caveat: Caveats, to name: TextName) {
    guard let slot = index.slot(of: name) else { return }
    if caveats[slot].isEmpty { caveatCount += 1 }
    caveats[slot].insert(caveat)
  }

  // MARK: Questions

  /// The memories that answer a question best, the best first, and how many older repetitions of
  /// them are left out. A memory gains half the relevance of the better of its neighbours in its
  /// session: the answer in a conversation often lacks the words of the question before it.
  func recall(
    _ question: TextQuery, _ filter: MemoryFilter, at time: UInt64
  ) -> (findings: [SpaceFinding], omitted: UInt32) {
    let (isAllowed, repetitions) = selection(filter, at: time)
    let neighbours = { [self] in filter.ignoresNeighbours ? [] : self.neighbours(of: $0) }
    let matches = index.search(question, count: 100, related: neighbours, where: isAllowed)
    let own = Dictionary(
      uniqueKeysWithValues: matches.map {
        ($0.name, Ranking.relevance(coverage: $0.lexicalScore, cosine: $0.cosine))
      })
    let found = matches.compactMap { match -> (slot: Int, finding: SpaceFinding)? in
      guard let slot = index.slot(of: match.name), let relevance = own[match.name] else {
        return nil
      }
      let context = neighbours(slot).compactMap { own[$0] }.max() ?? 0
      let weighted = (relevance + context / 2) * Int64(entries[slot].attributes.weight) / 1_000
      var finding = SpaceFinding(MemoryID(match.name), at: entries[slot].place.position)
      finding.number = UInt32(Ranking.score(weighted))
      return finding.number > 0 ? (slot, finding) : nil
    }
    let best = found.sorted { $0.finding.isBetter(than: $1.finding) }.prefix(Self.findingsMax)
    let omitted = best.reduce(0) { $0 + (repetitions[entries[$1.slot].attributes.content] ?? 0) }
    return (best.map(\.finding), UInt32(omitted))
  }

  /// Memories that say nearly what a text says, the nearest first.
  func similar(to words: String) -> [(memory: MemoryID, similarity: Int32)] {
    guard count > 0 else { return [] }
    return index.similar(to: PreparedText(words), from: SearchIndex.similarFrom, count: 3).map {
      (MemoryID($0.name), $0.similarity)
    }
  }

  /// The test of a slot, `nil` if all pass; and for each content how many older repetitions fail.
  private func selection(
    _ filter: MemoryFilter, at time: UInt64
  ) -> (isAllowed: ((Int) -> Bool)?, repetitions: [UInt64: Int]) {
    let isOpen = filter == MemoryFilter()
    if isOpen && caveatCount == 0 { return (nil, [:]) }
    let (entries, caveats, test) = (entries, caveats, filter.test)
    func fits(_ slot: Int) -> Bool {
      !entries[slot].attributes.hasExpired(at: time)
        && (filter.ignoresValidity || entries[slot].attributes.isValid(at: time))
        && (isOpen || test(entries[slot].attributes, entries[slot].place.position.time))
    }
    var newest: [UInt64: Int] = [:]
    var repetitions: [UInt64: Int] = [:]
    for slot in caveats.indices where caveats[slot].contains(.repeated) && fits(slot) {
      let content = entries[slot].attributes.content
      if let other = newest[content] {
        repetitions[content, default: 0] += 1
        if entries[slot].place.position < entries[other].place.position { continue }
      }
      newest[content] = slot
    }
    let isAllowed = { (slot: Int) in
      if caveats[slot].contains(.repeated) {
        return newest[entries[slot].attributes.content] == slot
      }
      return isOpen && caveats[slot].isEmpty || fits(slot)
    }
    return (isAllowed, repetitions)
  }

  /// The memories before and after one in its session.
  private func neighbours(of slot: Int) -> [TextName] {
    let place = entries[slot].place
    guard place.session != 0, let own = sessions.position(from: place) else { return [] }
    return [sessions.position(before: own), sessions.position(after: own)].compactMap { position in
      position.flatMap { sessions.key(at: $0).session == place.session ? sessions[$0] : nil }
    }
  }
}

extension Identifier where Kind == IndexedTextKind {
  fileprivate init(_ memory: MemoryID) { self.init(high: memory.high, low: memory.low) }
}

extension Identifier where Kind == MemoryKind {
  fileprivate init(_ name: TextName) { self.init(high: name.high, low: name.low) }
}
