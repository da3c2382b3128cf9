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

  /// Returns the memory that a text id belongs to: the original if the id is a restored copy's,
  /// otherwise the memory with that id.
  package func memory(withText text: MemoryID) throws -> MemorySummary? {
    let summary = try memory(text)
    return try summary?.original.flatMap { try memory($0) } ?? summary
  }

  /// The memories that a card has replaced, ascending.
  private func replaced(by card: MemoryMetadata) throws -> [MemorySummary] {
    try card.replaced.compactMap { try memory($0) }
      .filter { $0.card.form != .transcript && (!card.isRestricted || $0.card.agent == card.agent) }
  }

  /// Returns the versions that directly precede a card: overwritten ones, then replaced ones.
  package func predecessors(of card: MemoryMetadata) throws -> [MemorySummary] {
    let overwritten = try contents(card.memory).entries[card.memory]?.overwritten ?? []
    return try Set(overwritten).sorted().compactMap(memory(_:)) + replaced(by: card).reversed()
  }

  /// Returns the older versions of a memory that are not forgotten, newest first. Without
  /// `crossesGaps`, stops at a forgotten version.
  package func history(
    of card: MemoryMetadata, limit: Int = resultsMax, crossesGaps: Bool = true
  ) throws -> [MemorySummary] {
    var seen: Set<MemoryID> = [card.memory]
    var versions: [MemorySummary] = []
    var stack = [(card: card, gap: 0)]
    while let (card, gap) = stack.popLast(), versions.count < limit,
      seen.count < 2 * max(limit, Self.resultsMax)
    {
      for version in try predecessors(of: card) where seen.insert(version.card.memory).inserted {
        if !version.isForgotten { versions.append(version) }
        let gap = version.isForgotten ? gap + 1 : 0
        if gap <= (crossesGaps ? Self.gapMax : 0) { stack.append((version.card, gap)) }
      }
    }
    return Array(versions.prefix(limit))
  }

  /// Returns the links within `depth` hops of a memory in either direction, breadth first,
  /// optionally filtered by `relation`.
  package func links(around memory: MemoryID, depth: Int, relation: String?) throws -> [LinkSummary]
  {
    var summaries: [LinkSummary] = []
    var confidences: [MemoryID: Int64] = [memory: 1_000_000]
    var level = [memory]
    var seen: Set<LinkKey> = []
    for step in 1...max(depth, 1) {
      var next: [MemoryID] = []
      for current in level {
        for claims in try contents(current).links(at: current) {
          let link = claims[0]
          if let relation, link.relation != relation { continue }
          guard seen.insert(LinkKey(link)).inserted else { continue }
          guard summaries.count < Self.resultsMax else { return summaries }
          let uplift = try contents(link.source).uplift(from: link.source, to: link.target)
          // Observations take precedence over claims.
          let confidence =
            uplift?.confidenceMillionths
            ?? claims.reduce(0) { $0 + Int64($1.confidenceMillionths) } / Int64(claims.count)
          let pathConfidence = (confidences[current] ?? 0) * confidence / 1_000_000
          summaries.append(
            LinkSummary(
              source: link.source, target: link.target, relation: link.relation, depth: step,
              claims: claims, uplift: uplift, confidenceMillionths: pathConfidence))
          let other = link.source == current ? link.target : link.source
          if confidences[other] == nil {
            confidences[other] = pathConfidence
            next.append(other)
          }
        }
      }
      level = next
    }
    return summaries
  }
}
