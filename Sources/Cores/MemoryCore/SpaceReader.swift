package import Operations
package import Records

/// A link as it is shown.
package struct LinkSummary: Sendable {
  /// Where it begins.
  package let source: MemoryID
  /// Where it leads.
  package let target: MemoryID
  /// How.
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
struct LinkName: Hashable {
  let source: MemoryID
  let target: MemoryID
  let relation: String

  init(_ link: MemoryLink) {
    (source, target, relation) = (link.source, link.target, link.relation)
  }
}

/// Walks the histories and links of a space, and reads only the memories on its way.
package struct SpaceReader {
  /// Links or older versions that one walk finds at most.
  package static var foundMax: Int { 1_000 }
  /// Forgotten versions in a row at which a history ends. A key that is written again and again
  /// leaves any number of them.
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
    of card: MemoryMetadata, limit: Int = foundMax, crossesGaps: Bool = true
  ) throws -> [MemorySummary] {
    var seen: Set<MemoryID> = [card.memory]
    var found: [MemorySummary] = []
    var next = [(card: card, gap: 0)]
    while let (card, gap) = next.popLast(), found.count < limit, seen.count < 2 * Self.foundMax {
      for old in try replaced(by: card).reversed() where seen.insert(old.card.memory).inserted {
        if !old.isForgotten { found.append(old) }
        let gap = old.isForgotten ? gap + 1 : 0
        if gap <= (crossesGaps ? Self.gapMax : 0) { next.append((old.card, gap)) }
      }
    }
    return Array(found.prefix(limit))
  }

  /// The links around a memory, breadth first, up to some steps away and in either direction;
  /// `relation` leaves only those of one kind.
  package func links(around memory: MemoryID, depth: Int, relation: String?) throws -> [LinkSummary]
  {
    var found: [LinkSummary] = []
    var reached: [MemoryID: Int64] = [memory: 1_000_000]
    var border = [memory]
    var seen: Set<LinkName> = []
    for step in 1...max(depth, 1) {
      var next: [MemoryID] = []
      for place in border {
        for claims in try contents(place).links(at: place) {
          let link = claims[0]
          guard relation ?? link.relation == link.relation, seen.insert(LinkName(link)).inserted
          else { continue }
          guard found.count < Self.foundMax else { return found }
          let uplift = try contents(link.source).uplift(from: link.source, to: link.target)
          // Observations take precedence over claims.
          let confidence =
            uplift?.confidenceMillionths
            ?? claims.reduce(0) { $0 + Int64($1.confidenceMillionths) } / Int64(claims.count)
          let way = (reached[place] ?? 0) * confidence / 1_000_000
          found.append(
            LinkSummary(
              source: link.source, target: link.target, relation: link.relation, depth: step,
              claims: claims, uplift: uplift, confidenceMillionths: way))
          let other = link.source == place ? link.target : link.source
          if reached[other] == nil {
            reached[other] = way
            next.append(other)
          }
        }
      }
      border = next
    }
    return found
  }
}
