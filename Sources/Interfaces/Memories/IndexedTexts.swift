internal import MemoryCore
internal import OperationCore
internal import Primitives
internal import Records
internal import Retrieval
internal import TextSearch

/// The texts of a space's memories, as far as its holder can search them.
struct IndexedTexts {
  /// What filters look at.
  struct Entry {
    let form: MemoryForm
    let milliseconds: UInt64
    let expiresMilliseconds: UInt64
    let session: String
    let tags: [String]
    let rewardMillionths: Int64?
    let isSuccess: Bool?

    func fits(_ filter: MemoryFilter, at time: UInt64) -> Bool {
      (expiresMilliseconds == 0 || expiresMilliseconds > time)
        && (filter.since...max(filter.since, filter.until)).contains(milliseconds)
        && (filter.forms.isEmpty || filter.forms.contains(form))
        && filter.session ?? session == session && filter.tags.allSatisfy(tags.contains)
        && filter.rewardMillionths.map { $0 <= rewardMillionths ?? .min } ?? true
        && filter.isSuccess.map { $0 == isSuccess } ?? true
    }
  }

  /// A place in the list of memories: the latest come first.
  private struct ListKey: Comparable {
    let milliseconds: UInt64
    let memory: MemoryID

    static func < (left: ListKey, right: ListKey) -> Bool {
      (left.milliseconds, left.memory) > (right.milliseconds, right.memory)
    }
  }

  /// From this nearness on two memories say nearly the same, in millionths.
  static let sameFrom: Int32 = 950_000
  /// From this nearness on a writer is told of a memory.
  static let similarFrom: Int32 = 900_000
  /// Bytes of memory that an entry takes beside its words and vector, about.
  private static let entryBytes = 192

  private var index = TextIndex()
  // For lookup alone.
  private var entries: [MemoryID: Entry] = [:]
  private var listed = ChunkedMap<ListKey, Void>()
  /// Memories whose texts are not here yet, with the stamps of their cards.
  private(set) var missing: [MemoryID: OperationStamp] = [:]
  private var endingCount = 0

  var count: Int { entries.count }
  var byteCount: Int { index.byteCount + entries.count * IndexedTexts.entryBytes }

  mutating func insert(_ memory: MemorySummary, _ outline: MemoryOutline) {
    let name = memory.card.memory
    remove(name)
    let entry = Entry(
      form: memory.card.form,
      milliseconds: outline.milliseconds ?? memory.stamp.time.milliseconds,
      expiresMilliseconds: memory.card.expiresMilliseconds, session: outline.session,
      tags: outline.tags, rewardMillionths: outline.rewardMillionths, isSuccess: outline.isSuccess)
    entries[name] = entry
    listed[ListKey(milliseconds: entry.milliseconds, memory: name)] = ()
    endingCount += entry.expiresMilliseconds > 0 ? 1 : 0
    index.insert(TextName(name), outline.words, vector: outline.vector.flatMap { TextVector($0) })
  }

  mutating func miss(_ memory: MemorySummary) { missing[memory.card.memory] = memory.stamp }

  mutating func remove(_ memory: MemoryID) {
    missing[memory] = nil
    guard let entry = entries.removeValue(forKey: memory) else { return }
    listed.removeValue(forKey: ListKey(milliseconds: entry.milliseconds, memory: memory))
    endingCount -= entry.expiresMilliseconds > 0 ? 1 : 0
    index.remove(TextName(memory))
  }

  /// The memories that are nearest to a question, the best first; those are left out that say
  /// nearly the same as a better one.
  func recall(
    _ words: String, vector: [Int8], _ filter: MemoryFilter, at time: UInt64
  ) -> (findings: [SpaceFinding], omitted: UInt32) {
    let question = TextQuestion(words, vector: TextVector(vector))
    let isAll = filter == MemoryFilter() && endingCount == 0
    let matches = index.search(
      question, count: 100,
      where: isAll ? nil : { entries[MemoryID($0)]?.fits(filter, at: time) ?? false })
    let scores = Ranking.order(matches.map { ($0.words, $0.cosine) })
    let order = matches.indices.sorted {
      scores[$0] != scores[$1] ? scores[$0] > scores[$1] : matches[$0].name < matches[$1].name
    }
    var findings: [SpaceFinding] = []
    var omitted: UInt32 = 0
    for place in order {
      let match = matches[place]
      let isCopy = findings.contains { better in
        index.cosine(TextName(better.memory), match.name).map { $0 >= IndexedTexts.sameFrom }
          ?? false
      }
      if isCopy {
        omitted += 1
        continue
      }
      let memory = MemoryID(match.name)
      var finding = SpaceFinding(
        memory: memory, milliseconds: entries[memory]?.milliseconds ?? 0)
      (finding.words, finding.cosine) = (match.words, match.cosine)
      findings.append(finding)
    }
    return (findings, omitted)
  }

  /// The latest memories before one of a time and a name, the last one first. Costs as much as
  /// the memories that it returns or that the filter passes over.
  func latest(
    before time: UInt64, _ memory: MemoryID, count: Int, _ filter: MemoryFilter, at now: UInt64
  ) -> [SpaceFinding] {
    var found: [SpaceFinding] = []
    for (key, _) in listed.entries(after: ListKey(milliseconds: time, memory: memory)) {
      guard found.count < count, key.milliseconds >= filter.since else { break }
      guard entries[key.memory]?.fits(filter, at: now) == true else { continue }
      found.append(SpaceFinding(memory: key.memory, milliseconds: key.milliseconds))
    }
    return found
  }

  /// Memories that say nearly what a text says, the nearest first.
  func similar(to words: String) -> [(memory: MemoryID, cosine: Int32)] {
    index.similar(to: words, from: IndexedTexts.similarFrom, count: 3).map {
      (MemoryID($0.name), $0.cosine)
    }
  }
}

extension Identifier where Kind == IndexedTextKind {
  fileprivate init(_ memory: MemoryID) { self.init(high: memory.high, low: memory.low) }
}

extension Identifier where Kind == MemoryKind {
  fileprivate init(_ name: TextName) { self.init(high: name.high, low: name.low) }
}
