package import OperationCore
internal import Primitives
package import Records

/// A memory at present, without its text.
package struct MemorySummary: Sendable {
  /// Its card.
  package let card: MemoryCard
  /// The operation that it came with.
  package fileprivate(set) var stamp: OperationStamp
  /// The memory that takes its place, if there is one.
  package fileprivate(set) var replacement: MemoryID?
  /// Whether nobody is to find it any more.
  package fileprivate(set) var isForgotten: Bool
  /// What its uses came to.
  package let tally: MemoryTally
  /// The agents who stand by it, ascending; its author is one of them for an insight.
  package let supporters: [AgentID]
  /// When the third agent stood by it, in milliseconds since 1970: from then on it is a conclusion
  /// of the swarm; `nil` while there are fewer.
  package let formedMilliseconds: UInt64?
  /// The cards under which its author has restored its text, the latest last.
  package let copies: [MemoryID]
  /// The size of its encrypted text.
  package let textByteCount: Int
  /// The memory whose text this card holds, if it is such a copy. Agents never see a copy.
  package fileprivate(set) var original: MemoryID?

  /// The card that names its text.
  package var textID: MemoryID { copies.last ?? card.memory }

  /// Whether a copy holds its text, so that the text of its own card is no longer needed.
  package var isRestored: Bool { !copies.isEmpty }

  /// Whether it lasts at a time and nothing takes its place.
  package func isCurrent(at milliseconds: UInt64) -> Bool {
    !isForgotten && replacement == nil && !isOver(at: milliseconds)
  }

  /// How long the text of an expired memory is kept, so that two nodes can still be compared by
  /// what they recall at a past time.
  package static let retentionMilliseconds: UInt64 = 86_400_000

  /// Whether no node is to store its text any more at a time.
  package func isGone(at milliseconds: UInt64) -> Bool {
    let retention = MemorySummary.retentionMilliseconds
    return isForgotten || isRestored || isOver(at: max(milliseconds, retention) - retention)
  }

  /// Whether it had ended at a time.
  package func isOver(at milliseconds: UInt64) -> Bool {
    card.expiresMilliseconds != 0 && card.expiresMilliseconds <= milliseconds
  }
}

/// A link as it is shown.
package struct LinkSummary: Sendable {
  /// Where it begins.
  package let source: MemoryID
  /// Where it leads.
  package let target: MemoryID
  /// How.
  package let relation: String
  /// How many steps from where the search began it ends.
  package let depth: Int
  /// What agents say of it, ascending by their names.
  package let claims: [MemoryLink]
  /// What was observed, if that is enough to go by.
  package let uplift: Uplift?
  /// How sure the way here is, in millionths: the product over its links.
  package let confidenceMillionths: Int64
}

extension SpaceContents {
  /// So many agents make an insight a conclusion of the swarm.
  package static var contributors: Int { 3 }
  /// Links that one search follows at most.
  package static var linksMax: Int { 1_000 }

  /// Every memory that has a card, ascending. O(n log n).
  package var memories: [MemoryID] { entries.keys.sorted().filter { entries[$0]?.card != nil } }

  /// How many names are known.
  package var count: Int { entries.count }

  /// How many memories are current at a time. O(n).
  package func currentCount(at milliseconds: UInt64) -> Int {
    // order: a count
    entries.keys.count {
      memory($0).map { $0.original == nil && $0.isCurrent(at: milliseconds) } ?? false
    }
  }

  /// A memory; `nil` while it has no card.
  package func memory(_ memory: MemoryID) -> MemorySummary? {
    guard let entry = entries[memory], var found = summary(entry) else { return nil }
    if let original = entry.original.flatMap({ entries[$0] }).flatMap(summary),
      original.copies.contains(memory)
    {
      found.original = original.card.memory
      found.stamp = original.stamp
      found.replacement = original.replacement
      found.isForgotten = found.isForgotten || original.isForgotten || original.textID != memory
    }
    return found
  }

  /// The memory whose text a card holds: its own, or the one that it is a copy of.
  package func memory(withText text: MemoryID) -> MemorySummary? {
    memory(memory(text)?.original ?? text)
  }

  private func summary(_ entry: MemoryEntry) -> MemorySummary? {
    guard let (stamp, card) = entry.card else { return nil }
    var standing = entry.supporters.entries.filter(\.value.isSupporting).map {
      (agent: $0.key, stamp: $0.value.stamp)
    }
    if card.form == .insight {
      standing.removeAll { $0.agent == card.agent }
      standing.append((card.agent, stamp))
    }
    let stamps = standing.map(\.stamp).sorted()
    let formed = stamps.count >= SpaceContents.contributors ? stamps[2].time.milliseconds : nil
    let copies = entry.restorations.filter { $0.restoration.agent == card.agent }
      .sorted { $0.stamp < $1.stamp }.map(\.restoration.copy)
    return MemorySummary(
      card: card, stamp: stamp, replacement: entry.replacement?.memory,
      isForgotten: entry.forgetters.contains { $0 == card.agent || $0 == owner },
      tally: entry.tally, supporters: standing.map(\.agent).sorted(), formedMilliseconds: formed,
      copies: copies,
      textByteCount: Int((copies.last.flatMap { entries[$0]?.card?.card } ?? card).byteCount))
  }

  /// What a memory replaced, the newest first, as far back as is known.
  package func history(of memory: MemoryID) -> [MemoryID] {
    var seen: Set<MemoryID> = [memory]
    var found: [MemoryID] = []
    var next = [memory]
    while let current = next.popLast(), found.count < SpaceContents.linksMax {
      for old in (entries[current]?.card?.card.replaced ?? []).reversed()
      where seen.insert(old).inserted {
        found.append(old)
        next.append(old)
      }
    }
    return found
  }

  /// The links around a memory, breadth first, up to some steps away and in either direction;
  /// `relation` leaves only those of one kind.
  package func links(
    around memory: MemoryID, depth: Int, relation: String?
  ) -> [LinkSummary] {
    var found: [LinkSummary] = []
    var reached: [MemoryID: Int64] = [memory: 1_000_000]
    var border = [memory]
    var seen: Set<LinkName> = []
    for step in 1...max(depth, 1) {
      var next: [MemoryID] = []
      for place in border {
        let confidence = reached[place] ?? 0
        for link in links(at: place, relation: relation) where seen.insert(link.name).inserted {
          guard found.count < SpaceContents.linksMax else { return found }
          let other = link.source == place ? link.target : link.source
          let way = confidence * link.confidence / 1_000_000
          found.append(link.summary(depth: step, confidence: way))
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

  private struct LinkName: Hashable {
    let source: MemoryID
    let target: MemoryID
    let relation: String
  }

  private struct Link {
    let source: MemoryID
    let target: MemoryID
    let relation: String
    let claims: [MemoryLink]
    let uplift: Uplift?

    var name: LinkName { LinkName(source: source, target: target, relation: relation) }

    /// What was observed counts, and else what agents claim.
    var confidence: Int64 {
      if let uplift { return uplift.confidenceMillionths }
      let sum = claims.reduce(0) { $0 + Int64($1.confidenceMillionths) }
      return claims.isEmpty ? 0 : sum / Int64(claims.count)
    }

    func summary(depth: Int, confidence: Int64) -> LinkSummary {
      LinkSummary(
        source: source, target: target, relation: relation, depth: depth, claims: claims,
        uplift: uplift, confidenceMillionths: confidence)
    }
  }

  /// The links that begin or end at a memory, in the order of their ends.
  private func links(at memory: MemoryID, relation: String?) -> [Link] {
    var found: [Link] = []
    let sources = Set(entries[memory]?.sources ?? []).subtracting([memory]).sorted()
    // order: sorted above
    for source in [memory] + sources {
      let links = (entries[source]?.links ?? []).map(\.link).filter { link in
        (source == memory || link.target == memory) && relation ?? link.relation == link.relation
      }.sorted {
        ($0.target, $0.relation, $0.agent) < ($1.target, $1.relation, $1.agent)
      }
      for link in links {
        let name = LinkName(source: source, target: link.target, relation: link.relation)
        if found.last?.name == name { continue }
        let claims = links.filter { $0.target == link.target && $0.relation == link.relation }
        let effect = effects[MemoryPair(source: source, target: link.target)]
        found.append(
          Link(
            source: source, target: link.target, relation: link.relation, claims: claims,
            uplift: effect?.uplift))
      }
    }
    return found
  }

  /// What was observed of two memories, also where no link was claimed.
  package func uplift(from source: MemoryID, to target: MemoryID) -> Uplift? {
    effects[MemoryPair(source: source, target: target)]?.uplift
  }
}
