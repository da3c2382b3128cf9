package import Operations
package import Records

/// A link in the result of a graph traversal.
package struct LinkSummary: Sendable {
  package let source: MemoryID
  package let target: MemoryID
  package let relation: String
  /// The number of hops from the start of the search.
  package let depth: Int
  /// The agents' claims about it, ascending by agent.
  package let claims: [MemoryLink]
  /// The observations, if there are enough.
  package let uplift: Uplift?
  /// The confidence of the path, in millionths: the product over its links.
  package let confidenceMillionths: Int64
}

/// The identity of a link.
struct LinkKey: Hashable {
  let source: MemoryID
  let target: MemoryID
  let relation: String

  init(_ link: MemoryLink) {
    (source, target, relation) = (link.source, link.target, link.relation)
  }
}

/// A reader that traverses a space's histories and links, loading only the memories that it visits.
package struct SpaceReader {
  /// The maximum number of links or older versions that one traversal returns.
  package static var resultsMax: Int { 1_000 }
  /// The number of consecutive forgotten versions at which a history ends. Repeated writes to one
  /// key can leave any number of them.
  static var gapMax: Int { 32 }

  /// Returns contents that are complete for one memory.
  package let contents: (MemoryID) throws -> SpaceContents

  /// Reads through a function that returns contents that are complete for one memory.
  package init(_ contents: @escaping (MemoryID) throws -> SpaceContents) {
    self.contents = contents
  }

  /// A memory; `nil` while it has no card.
  package func memory(_ memory: MemoryID) throws -> MemorySummary? {
    try contents(memory).memory(memory)
  }

  /// The memory whose text a card holds: its own, or the one that it is a copy of.
  package func memory(withText text: MemoryID) throws -> MemorySummary? {
    let found = try memory(text)
    return try found?.original.flatMap { try memory($0) } ?? found
  }

  /// The memories that a card has replaced, ascending.
  func replaced(by card: MemoryMetadata) throws -> [MemorySummary] {
    try card.replaced.compactMap { try memory($0) }
      .filter { $0.card.form != .transcript && (!card.isRestricted || $0.card.agent == card.agent) }
  }

  /// The older versions of a memory that are not forgotten, the newest first; without
  /// `crossesGaps` only those before a forgotten one.
  package func history(
    of card: MemoryMetadata, limit: Int = resultsMax, crossesGaps: Bool = true
  ) throws -> [MemorySummary] {
    var seen: Set<MemoryID> = [card.memory]
    var found: [MemorySummary] = []
    var next = [(card: card, gap: 0)]
    while let (card, gap) = next.popLast(), found.count < limit, seen.count < 2 * Self.resultsMax {
      for old in try replaced(by: card).reversed() where seen.insert(old.card.memory).inserted {
        if !old.isForgotten { found.append(old) }
        let gap = old.isForgotten ? gap + 1 : 0
        if gap <= (crossesGaps ? Self.gapMax : 0) { next.append((old.card, gap)) }
      }
    }
    return Array(found.prefix(limit))
  }

  /// Returns the links within `depth` hops of a memory in either direction, breadth first,
  /// optionally filtered by `relation`.
  package func links(around memory: MemoryID, depth: Int, relation: String?) throws -> [LinkSummary]
  {
    var found: [LinkSummary] = []
    var reached: [MemoryID: Int64] = [memory: 1_000_000]
    var level = [memory]
    var seen: Set<LinkKey> = []
    for step in 1...max(depth, 1) {
      var next: [MemoryID] = []
      for current in level {
        for claims in try contents(current).links(at: current) {
          let link = claims[0]
          guard relation ?? link.relation == link.relation, seen.insert(LinkKey(link)).inserted
          else { continue }
          guard found.count < Self.resultsMax else { return found }
          let uplift = try contents(link.source).uplift(from: link.source, to: link.target)
          // Observations take precedence over claims.
          let confidence =
            uplift?.confidenceMillionths
            ?? claims.reduce(0) { $0 + Int64($1.confidenceMillionths) } / Int64(claims.count)
          let pathConfidence = (reached[current] ?? 0) * confidence / 1_000_000
          found.append(
            LinkSummary(
              source: link.source, target: link.target, relation: link.relation, depth: step,
              claims: claims, uplift: uplift, confidenceMillionths: pathConfidence))
          let other = link.source == current ? link.target : link.source
          if reached[other] == nil {
            reached[other] = pathConfidence
            next.append(other)
          }
        }
      }
      level = next
    }
    return found
  }
}
