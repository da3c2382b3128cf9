package import Operations
internal import Primitives
package import Records

/// A memory at present, without its text.
package struct MemorySummary: Sendable {
  /// Its card.
  package let card: MemoryMetadata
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

extension SpaceContents {
  /// So many agents make an insight a conclusion of the swarm.
  package static var contributors: Int { 3 }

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

  /// The copies and the original that restorations name for a memory, valid or not.
  package func relatives(of memory: MemoryID) -> [MemoryID] {
    guard let entry = entries[memory] else { return [] }
    return entry.restorations.map(\.restoration.copy) + (entry.original.map { [$0] } ?? [])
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
      card: card, stamp: stamp, replacement: entry.replacements.last?.memory,
      isForgotten: entry.forgetters.contains { $0 == card.agent || $0 == owner },
      tally: entry.tally, supporters: standing.map(\.agent).sorted(), formedMilliseconds: formed,
      copies: copies,
      textByteCount: Int((copies.last.flatMap { entries[$0]?.card?.card } ?? card).byteCount))
  }

  /// The agents' current claims of links that begin or end at a memory, in the order of their ends.
  package func claims(at memory: MemoryID) -> [MemoryLink] {
    let sources = Set(entries[memory]?.sources ?? []).subtracting([memory]).sorted()
    // order: sorted above
    return ([memory] + sources).flatMap { source in
      (entries[source]?.links ?? []).map(\.link)
        .filter { !$0.isRemoved && (source == memory || $0.target == memory) }
        .sorted { ($0.target, $0.relation, $0.agent) < ($1.target, $1.relation, $1.agent) }
    }
  }

  /// The same, grouped by link.
  func links(at memory: MemoryID) -> [[MemoryLink]] {
    var links: [[MemoryLink]] = []
    for claim in claims(at: memory) {
      if let last = links.last?.first, LinkName(last) == LinkName(claim) {
        links[links.count - 1].append(claim)
      } else {
        links.append([claim])
      }
    }
    return links
  }

  /// The observations of two memories, also where no link was claimed.
  package func uplift(from source: MemoryID, to target: MemoryID) -> Uplift? {
    effects[MemoryPair(source: source, target: target)]?.uplift
  }

  /// The agents' claims about one link, ascending by agent.
  package func claims(from source: MemoryID, to target: MemoryID, relation: String) -> [MemoryLink]
  {
    claims(at: source).filter { ($0.source, $0.target, $0.relation) == (source, target, relation) }
  }

  /// Whether a use was counted.
  package func hasUse(_ request: CountRequestID, of memory: MemoryID) -> Bool {
    uses[CountKey(request: request, memory: memory)] != nil
  }

  /// Whether an observation was counted.
  package func hasObservation(_ request: CountRequestID, from memory: MemoryID) -> Bool {
    observations[CountKey(request: request, memory: memory)] != nil
  }

  /// Whether an agent has ever said that it supports an insight, or that it does not.
  package func hasOpinion(of agent: AgentID, on memory: MemoryID) -> Bool {
    entries[memory]?.supporters[agent] != nil
  }

  /// The memory that replaces one, even if that one has no card yet.
  package func replacement(of memory: MemoryID) -> MemoryID? {
    guard let entry = entries[memory] else { return nil }
    // Until the card comes, its author may be anybody.
    guard entry.card == nil else { return entry.replacements.last?.memory }
    return entry.replacers.max { $0.stamp < $1.stamp }?.memory
  }
}
