package import Operations
internal import Primitives
package import Records

/// A memory's current state, without its text.
package struct MemorySummary: Sendable {
  package let card: MemoryMetadata
  /// The stamp of the operation that created the memory.
  package fileprivate(set) var stamp: OperationStamp
  /// The memory that replaces this one, if any.
  package fileprivate(set) var replacement: MemoryID?
  /// The memories that it has overwritten and those that its card replaces, within a card's limit.
  package let predecessors: [MemoryID]
  /// Whether the memory was deleted and must not be returned.
  package fileprivate(set) var isForgotten: Bool
  /// The usage statistics.
  package let tally: MemoryTally
  /// The endorsing agents, sorted. An insight's author is one of them.
  package let supporters: [AgentID]
  /// The time of the third endorsement, which makes the memory a conclusion of the swarm, in
  /// milliseconds since 1970; `nil` while there are fewer.
  package let formedMilliseconds: UInt64?
  /// The cards under which its author has restored its text, the latest last.
  package let copies: [MemoryID]
  /// The size of its encrypted text.
  package let textByteCount: Int
  /// The memory whose text this card holds, if it is such a copy. Agents never see a copy.
  package fileprivate(set) var original: MemoryID?

  /// The id under which the text is stored.
  package var textID: MemoryID { copies.last ?? card.memory }

  /// Whether a copy holds its text, so that the text of its own card is no longer needed.
  package var isRestored: Bool { !copies.isEmpty }

  /// Returns whether the memory is neither forgotten, replaced nor expired at a time.
  package func isCurrent(at milliseconds: UInt64) -> Bool {
    !isForgotten && replacement == nil && !isExpired(at: milliseconds)
  }

  /// The time for which an expired memory's text is kept, so that two nodes' recall at a past time
  /// can still be compared.
  package static let retentionMilliseconds: UInt64 = 86_400_000

  /// Returns whether all nodes should have deleted the text at a time.
  package func isObsolete(at milliseconds: UInt64) -> Bool {
    let retention = MemorySummary.retentionMilliseconds
    return isForgotten || isRestored || isExpired(at: max(milliseconds, retention) - retention)
  }

  /// Returns whether the memory had expired at a time.
  package func isExpired(at milliseconds: UInt64) -> Bool {
    card.expiresMilliseconds != 0 && card.expiresMilliseconds <= milliseconds
  }
}

extension SpaceContents {
  /// The number of endorsements that make an insight a conclusion of the swarm.
  package static var supportersMin: Int { 3 }

  /// A memory; `nil` while it has no card.
  package func memory(_ memory: MemoryID) -> MemorySummary? {
    guard let entry = entries[memory], var result = summary(entry) else { return nil }
    if let original = entry.original.flatMap({ entries[$0] }).flatMap(summary),
      original.copies.contains(memory)
    {
      result.original = original.card.memory
      result.stamp = original.stamp
      result.replacement = original.replacement
      result.isForgotten = result.isForgotten || original.isForgotten || original.textID != memory
    }
    return result
  }

  /// Returns the copies and the original that any restoration, valid or not, associates with a
  /// memory.
  package func relatives(of memory: MemoryID) -> [MemoryID] {
    guard let entry = entries[memory] else { return [] }
    return entry.restorations.map(\.restoration.copy) + (entry.original.map { [$0] } ?? [])
  }

  private func summary(_ entry: MemoryEntry) -> MemorySummary? {
    guard let (stamp, card) = entry.card else { return nil }
    var endorsements = entry.supporters.entries.filter(\.value.isSupporting).map {
      (agent: $0.key, stamp: $0.value.stamp)
    }
    if card.form == .insight {
      endorsements.removeAll { $0.agent == card.agent }
      endorsements.append((card.agent, stamp))
    }
    let stamps = endorsements.map(\.stamp).sorted()
    let formedAt = stamps.count >= SpaceContents.supportersMin ? stamps[2].time.milliseconds : nil
    let copies = entry.restorations.filter { $0.restoration.agent == card.agent }
      .sorted { $0.stamp < $1.stamp }.map(\.restoration.copy)
    let overwritten = Set(entry.overwritten).subtracting(card.replaced).sorted()
    return MemorySummary(
      card: card, stamp: stamp, replacement: entry.replacements.last?.memory,
      predecessors: (overwritten + card.replaced).suffix(OperationLimits.replaced.upperBound),
      isForgotten: entry.forgottenBy.contains { $0 == card.agent || $0 == owner },
      tally: entry.tally, supporters: endorsements.map(\.agent).sorted(),
      formedMilliseconds: formedAt,
      copies: copies,
      textByteCount: Int((copies.last.flatMap { entries[$0]?.card?.card } ?? card).byteCount))
  }

  /// Returns the agents' current claims of links from or to a memory, ordered by endpoints.
  package func claims(at memory: MemoryID) -> [MemoryLink] {
    let sources = Set(entries[memory]?.sources ?? []).subtracting([memory]).sorted()
    // order: sorted above
    return ([memory] + sources).flatMap { source in
      (entries[source]?.links ?? []).map(\.link)
        .filter { !$0.isRemoved && (source == memory || $0.target == memory) }
        .sorted { ($0.target, $0.relation, $0.agent) < ($1.target, $1.relation, $1.agent) }
    }
  }

  /// Returns `claims(at:)` grouped by link.
  func links(at memory: MemoryID) -> [[MemoryLink]] {
    var links: [[MemoryLink]] = []
    for claim in claims(at: memory) {
      if let last = links.last?.first, LinkKey(last) == LinkKey(claim) {
        links[links.count - 1].append(claim)
      } else {
        links.append([claim])
      }
    }
    return links
  }

  /// Returns the observed uplift between two memories, even if no link was claimed.
  package func uplift(from source: MemoryID, to target: MemoryID) -> Uplift? {
    upliftEstimators[MemoryPair(source: source, target: target)]?.uplift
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

  /// Returns whether an agent has ever endorsed an insight or withdrawn its endorsement.
  package func hasOpinion(of agent: AgentID, on memory: MemoryID) -> Bool {
    entries[memory]?.supporters[agent] != nil
  }

  /// Returns the replacement of `memory`, even if `memory` has no card yet.
  package func replacement(of memory: MemoryID) -> MemoryID? {
    guard let entry = entries[memory] else { return nil }
    // The author is unknown until the card arrives, so restrictions cannot be checked.
    guard entry.card == nil else { return entry.replacements.last?.memory }
    return entry.replacers.max { $0.stamp < $1.stamp }?.memory
  }
}
