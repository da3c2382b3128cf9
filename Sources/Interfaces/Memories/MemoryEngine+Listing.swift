internal import MemoryCore
internal import MemoryStorage
internal import Operations
internal import Records

/// Lists, sessions and keys, from the labels of the catalog.
extension MemoryEngine {
  /// Entries that a filter may pass over in one answer.
  private static let skippedMax = 1_024

  /// Fills in a page. It reads the entries with the filter's most selective label, in their order.
  func page(
    of question: SpaceQuery, beyond position: ListPosition?, count: Int, isAscending: Bool,
    into answer: inout SpaceAnswer
  ) throws {
    let (space, filter, test) = (question.space, question.filter, question.filter.test)
    let facet = filter.required.first ?? (filter.forms.count == 1 ? Facet(filter.forms[0]) : nil)
    let label = facet.map { self.label($0) } ?? MemoryCatalog.everything
    let first = ListPosition(time: filter.since, sequence: .min, tiebreaker: .min)
    let last = ListPosition(time: filter.until, sequence: .max, tiebreaker: .max)
    let given = question.isExtended ? position : try position.map { try resolved($0, in: space) }
    var reached = isAscending ? max(first, given ?? first) : min(last, given ?? last)
    var skipped = 0
    while answer.findings.count < count {
      let limit = max(count - answer.findings.count, min(skipped, 256))
      let entries = try catalog.entries(
        labeled: label, in: space, beyond: reached, isAscending: isAscending, limit: limit)
      for entry in entries where answer.findings.count < count {
        reached = entry.labels.position
        guard first < reached, reached < last else { return }
        // It is evaluated again before the question is repeated.
        guard let attributes = try record(of: entry)?.attributes else {
          throw MemoryEngineFault.indexing
        }
        guard !attributes.hasExpired(at: question.atMilliseconds), test(attributes, reached.time)
        else {
          skipped += 1
          continue
        }
        let shown = question.isExtended ? reached : .init(time: reached.time, rank: entry.memory)
        answer.findings.append(SpaceFinding(entry.memory, at: shown))
      }
      if entries.count < limit { return }
      if skipped >= MemoryEngine.skippedMax, question.isExtended, answer.findings.count < count {
        return answer.scannedThrough = reached
      }
    }
  }

  /// The place that a program before protocol version 7 names by a time and an id.
  private func resolved(_ position: ListPosition, in space: SpaceID) throws -> ListPosition {
    let memory: MemoryID = position.rank()
    if let entry = try catalog.entry(of: memory, in: space), entry.state == .ready,
      entry.labels.position.time == position.time
    {
      return entry.labels.position
    }
    let written = try reader(of: space).memory(memory)?.stamp.time.raw ?? .max
    return ListPosition(time: position.time, sequence: Int64(clamping: written), of: memory)
  }

  /// The next sessions, the most recently active first.
  func sessions(in space: SpaceID, beyond position: ListPosition?, count: Int) throws
    -> [SpaceFinding]
  {
    try catalog.entries(
      labeled: MemoryCatalog.sessionHeads, in: space,
      beyond: position ?? ListPosition(time: .max, sequence: 0, tiebreaker: 0), isAscending: false,
      limit: count
    ).map { head in
      let facet = try record(of: head)?.attributes.facets.first { $0.name == Facet.session }
      guard case .text(let name)? = facet?.value else { throw MemoryEngineFault.indexing }
      var finding = SpaceFinding(head.memory, at: head.labels.position)
      finding.number = UInt32(try catalog.count(labeled: head.labels.session, in: space))
      finding.text = Array(name.utf8)
      return finding
    }
  }

  /// The current memories of an author under some keys, as many of each as a card can replace.
  func versions(of keys: [String], by author: AgentID?, in space: SpaceID) throws -> [SpaceFinding]
  {
    try keys.enumerated().flatMap { place, key in
      try catalog.lastEntries(
        labeled: label(Facet(Facet.key, .text(key)), by: author), in: space,
        limit: OperationLimits.replaced.upperBound
      ).map {
        var finding = SpaceFinding($0.memory)
        finding.number = UInt32(place)
        return finding
      }
    }
  }

  /// The concurrent versions that some memories hide, and that would appear without them.
  func hidden(by memories: [MemoryID], in space: SpaceID) throws -> [SpaceFinding] {
    var found: [SpaceFinding] = []
    for memory in memories where found.count < SpaceAnswer.findingsMax {
      guard let entry = try catalog.entry(of: memory, in: space), entry.state == .ready,
        entry.labels.version != 0
      else { continue }
      found += try catalog.lastEntries(
        labeled: entry.labels.version, in: space, limit: SpaceAnswer.findingsMax - found.count + 1
      ).dropFirst().map { SpaceFinding($0.memory) }
    }
    return found
  }
}
