internal import Crypto
internal import Database
internal import MemoryStorage
internal import Primitives
internal import Records
internal import Retrieval
internal import TextSearch

/// The inverted index on disk, which answers recalls while the search index of a large space loads.
extension MemoryEngine {
  /// Entries that are posted together; fewer wait, and a recall reads them one by one.
  static let postedAtOnce = 512
  /// Terms beyond which a batch takes no further entries.
  private static let postedTermsMax = 16_384

  /// Terms of a question that are looked up.
  private static let lookedUpMax = 32
  /// Entries with a score beyond which commoner terms add none.
  private static let scoredMax = 50_000
  /// Entries that are read in the search for candidates that pass a filter.
  private static let examinedMax = 512
  /// Candidates that are ranked, and the fewest that count if more entries could be examined.
  private static let candidates = 16...96

  private typealias Candidate = (entry: CatalogEntry, record: EntryRecord)

  // MARK: Posting

  /// Posts the entries of a space that have waited for a full batch.
  func post(in space: SpaceID) throws {
    while try catalog.unpostedCount(in: space, limit: MemoryEngine.postedAtOnce)
      == MemoryEngine.postedAtOnce
    {
      var (batch, termCount, last): ([Candidate], Int, Int64) = ([], 0, 0)
      while batch.count < MemoryEngine.postedAtOnce, termCount < MemoryEngine.postedTermsMax,
        case let entries = try catalog.unpostedEntries(in: space, after: last, limit: 16),
        let end = entries.last
      {
        let found = try withRecords(entries)
        (termCount, last) = (found.reduce(termCount) { $0 + $1.record.text.terms.count }, end.id)
        batch += found
      }
      let statistics = TermStatistics(
        textCount: batch.count, lengths: batch.map(\.record.text.terms.count))
      let terms = try batch.map { entry, record -> [PostedTerm] in
        guard let secret = try secret(for: entry.encrypted, in: space) else { return [] }
        return statistics.impacts(of: record.text.terms).map {
          PostedTerm(hash: MemoryEngine.hash($0.key, by: secret), impact: $0.value)
        }
      }
      try catalog.change { (writer) throws(SQLiteError) in
        for (candidate, terms) in zip(batch, terms) { try writer.post(terms, of: candidate.entry) }
      }
    }
  }

  /// Keyed by the space's secret, so that erasing the space makes its postings meaningless.
  private static func hash(_ term: UInt64, by secret: SpaceSecret) -> UInt64 {
    var bytes = secret.seed.bytes
    withUnsafeBytes(of: term.littleEndian) { bytes += $0 }
    return Blake2b.hash(bytes, .storedValues).words.0
  }

  private func withRecords(_ entries: [CatalogEntry]) throws -> [Candidate] {
    try entries.compactMap { entry in try record(of: entry).map { (entry, $0) } }
  }

  // MARK: Recall

  /// An index of the entries that have most of a question's words, with their neighbours, and the
  /// statistics to score them by. `nil` if only the whole index can answer: when no entry has a
  /// word of the question, or too few of the best pass its filter.
  func partialIndex(
    for terms: [UInt64], _ question: SpaceQuery
  ) throws -> (index: SearchIndex, statistics: TermStatistics)? {
    let space = question.space
    let (ranked, statistics) = try rank(by: terms.prefix(MemoryEngine.lookedUpMax), in: space)
    var entries = try question.filter.required.first.map {
      try catalog.lastEntries(labeled: label($0), in: space, limit: MemoryEngine.examinedMax)
    }
    // All that a selective filter leaves is ranked, also by its meaning alone.
    if entries?.count ?? .max >= MemoryEngine.examinedMax {
      guard let best = try candidates(among: ranked, question) else { return nil }
      entries = try best + best.flatMap { question.filter.ignoresNeighbours ? [] : try around($0) }
    }
    let index = SearchIndex(capacity: entries?.count ?? 0)
    for (entry, record) in try withRecords(entries ?? []) {
      index.insert(entry.memory, record, entry.labels, vector: try vector(of: entry))
    }
    return (index, statistics)
  }

  /// The numbers of the entries that have some of the terms, the best first.
  private func rank(
    by terms: ArraySlice<UInt64>, in space: SpaceID
  ) throws -> ([Int64], TermStatistics) {
    let sample = try withRecords(catalog.lastEntries(.ready, in: space, limit: 64))
    var statistics = TermStatistics(
      textCount: try catalog.summary(of: space).count,
      lengths: sample.map(\.record.text.terms.count))
    let secrets = try store.secrets(of: space)
    var lists = try terms.map { term in
      try secrets.flatMap {
        try catalog.postings(of: PostedTerm(hash: MemoryEngine.hash(term, by: $0)), in: space)
      }.map { (entry: $0.entry, impact: $0.impact) }
    }
    let wanted = Set(terms)
    for (entry, record) in try withRecords(
      catalog.unpostedEntries(in: space, limit: MemoryEngine.postedAtOnce))
    where record.text.terms.contains(where: wanted.contains) {
      let impacts = statistics.impacts(of: record.text.terms)
      for (place, term) in terms.enumerated() {
        if let impact = impacts[term] { lists[place].append((entry.id, impact)) }
      }
    }
    for (term, list) in zip(terms, lists) { statistics.frequencies[term] = list.count }
    var scores: [Int64: UInt32] = [:]
    for list in lists.sorted(by: { $0.count < $1.count }) {
      let rarity = statistics.idf(frequency: list.count)
      for (entry, impact) in list.reversed()
      where scores.count < MemoryEngine.scoredMax || scores[entry] != nil {
        scores[entry, default: 0] &+= rarity * UInt32(impact)
      }
    }
    return (scores.sorted { ($0.value, $0.key) > ($1.value, $1.key) }.map(\.key), statistics)
  }

  /// The first entries that pass a question's filter, with their repetitions.
  private func candidates(among ranked: [Int64], _ question: SpaceQuery) throws
    -> [CatalogEntry]?
  {
    let (test, time) = (question.filter.test, question.atMilliseconds)
    var (found, contents): ([CatalogEntry], Set<UInt64>) = ([], [])
    for id in ranked.prefix(MemoryEngine.examinedMax)
    where contents.count < MemoryEngine.candidates.upperBound {
      guard let entry = try catalog.readyEntry(id, in: question.space),
        let attributes = try record(of: entry)?.attributes, !attributes.hasExpired(at: time),
        question.filter.ignoresValidity || attributes.isValid(at: time),
        test(attributes, entry.labels.position.time)
      else { continue }
      found.append(entry)
      contents.insert(attributes.content)
    }
    let least = ranked.count > MemoryEngine.examinedMax ? MemoryEngine.candidates.lowerBound : 1
    return contents.count >= least ? found : nil
  }

  /// The entries before and after one in its session.
  private func around(_ entry: CatalogEntry) throws -> [CatalogEntry] {
    guard entry.labels.session != 0 else { return [] }
    return try [false, true].flatMap {
      try catalog.entries(
        labeled: entry.labels.session, in: entry.space, beyond: entry.labels.position,
        isAscending: $0, limit: 1)
    }
  }
}
