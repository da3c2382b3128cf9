package import Operations
internal import Primitives
package import Records

/// The memories of one space, without texts, as derived from their operations.
///
/// Like `SpaceDirectory`, it is a function of the set of operations. A memory's state depends only
/// on the operations that target or mention it, and on those of its copy or original, so no caller
/// has to load a whole space.
///
/// Invariants, in any order of application:
/// - **C1** Among cards with the same id, the smallest stamp wins.
/// - **C2** A replaced memory stays replaced, and one forgotten by its author or the space's owner
///   stays forgotten, even if its card arrives later. A restricted card replaces only memories of
///   its own agent.
/// - **C3** Uses and observations accumulate. Among those with the same request id, the smallest
///   stamp wins.
/// - **C4** An agent's latest claim about a link or an insight wins.
/// - **C5** A memory's text is that of the latest copy that its author has restored, if any. A copy
///   is replaced and forgotten with its memory.
///
/// `SpaceContentsTests` checks C1 to C5.
package struct SpaceContents: Sendable {
  package let space: SpaceID
  /// `nil` for the common space.
  package var owner: AgentID?

  // Only for lookup.
  var entries: [MemoryID: MemoryEntry] = [:]
  var uses: [CountKey: (stamp: OperationStamp, use: MemoryUse)] = [:]
  var observations: [CountKey: (stamp: OperationStamp, observation: MemoryObservation)] = [:]
  var upliftEstimators: [MemoryPair: UpliftEstimator] = [:]

  package init(space: SpaceID, owner: AgentID?) {
    self.space = space
    self.owner = owner
  }

  /// Applies an operation. The caller must apply each one only once.
  package mutating func apply(_ operation: MemoryOperation, at stamp: OperationStamp) {
    switch operation {
    case .remember(let card): apply(card, stamp)
    case .use(let use): apply(use, stamp)
    case .link(let link): apply(link, stamp)
    case .observe(let observation): apply(observation, stamp)
    case .forget(let deletion):
      guard let memory = deletion.memory else { return }
      entries[memory, default: MemoryEntry()].forgottenBy.append(deletion.agent)
    case .support(let support):
      var entry = entries[support.memory] ?? MemoryEntry()
      let existing = entry.supporters[support.agent]
      if existing.map({ $0.stamp < stamp }) ?? true {
        entry.supporters[support.agent] = (stamp, support.isSupporting)
      }
      entries[support.memory] = entry
    case .restore(let restoration):
      entries[restoration.memory, default: MemoryEntry()].restorations.append((stamp, restoration))
      let existing = entries[restoration.copy]?.original ?? restoration.memory
      entries[restoration.copy, default: MemoryEntry()].original = min(existing, restoration.memory)
    case .overwrite(let overwrite):
      let memory = overwrite.memory
      let successor = overwrite.successor
      entries[memory, default: MemoryEntry()].replacers.append((stamp, successor, nil))
      entries[successor, default: MemoryEntry()].overwritten.append(memory)
    case .describe, .admit, .label, .erase, .addKey: break
    }
  }

  private mutating func apply(_ card: MemoryMetadata, _ stamp: OperationStamp) {
    var entry = entries[card.memory] ?? MemoryEntry()
    if entry.card.map({ stamp < $0.stamp }) ?? true { entry.card = (stamp, card) }
    entries[card.memory] = entry
    for memory in card.replaced where memory != card.memory {
      entries[memory, default: MemoryEntry()].replacers.append(
        (stamp, card.memory, card.isRestricted ? card.agent : nil))
    }
  }

  private mutating func apply(_ use: MemoryUse, _ stamp: OperationStamp) {
    let key = CountKey(request: use.request, memory: use.memory)
    let existing = uses[key]
    if let existing, existing.stamp <= stamp { return }
    uses[key] = (stamp, use)
    var tally = entries[use.memory]?.tally ?? MemoryTally()
    if let existing { tally.add(existing.use, times: -1) }
    tally.add(use, times: 1)
    entries[use.memory, default: MemoryEntry()].tally = tally
  }

  private mutating func apply(_ link: MemoryLink, _ stamp: OperationStamp) {
    var entry = entries[link.source] ?? MemoryEntry()
    let index = entry.links.firstIndex {
      $0.link.target == link.target && $0.link.agent == link.agent
        && $0.link.relation == link.relation
    }
    if let index {
      if entry.links[index].stamp < stamp { entry.links[index] = (stamp, link) }
    } else {
      entry.links.append((stamp, link))
      entries[link.target, default: MemoryEntry()].sources.append(link.source)
    }
    entries[link.source] = entry
  }

  private mutating func apply(_ observation: MemoryObservation, _ stamp: OperationStamp) {
    let key = CountKey(request: observation.request, memory: observation.source)
    let existing = observations[key]
    if let existing, existing.stamp <= stamp { return }
    observations[key] = (stamp, observation)
    if let old = existing?.observation {
      upliftEstimators[MemoryPair(old), default: UpliftEstimator()].add(old, times: -1)
    }
    upliftEstimators[MemoryPair(observation), default: UpliftEstimator()].add(observation, times: 1)
  }
}

/// The state of one memory, parts of which may arrive before its card.
struct MemoryEntry {
  var card: (stamp: OperationStamp, card: MemoryMetadata)?
  /// The cards that replace this memory; restricted ones with their agent.
  var replacers: [(stamp: OperationStamp, memory: MemoryID, restriction: AgentID?)] = []
  /// The concurrent versions that have lost to it, once per replica that said so.
  var overwritten: [MemoryID] = []
  /// The agents that requested its deletion.
  var forgottenBy: [AgentID] = []
  var tally = MemoryTally()
  var supporters = SortedMap<AgentID, (stamp: OperationStamp, isSupporting: Bool)>()
  /// Outgoing links.
  var links: [(stamp: OperationStamp, link: MemoryLink)] = []
  /// The sources of incoming links, once per claim.
  var sources: [MemoryID] = []
  /// Restorations of its text by any agent.
  var restorations: [(stamp: OperationStamp, restoration: MemoryRestoration)] = []
  /// The memory of which this card is a restored copy.
  var original: MemoryID?

  /// The valid replacements, newest last.
  var replacements: [(stamp: OperationStamp, memory: MemoryID)] {
    replacers.filter { $0.restriction == nil || $0.restriction == card?.card.agent }
      .sorted { $0.stamp < $1.stamp }.map { ($0.stamp, $0.memory) }
  }
}

/// The idempotency key of a use or an observation.
struct CountKey: Hashable {
  let request: CountRequestID
  let memory: MemoryID
}

/// An ordered pair of memories that may be linked.
struct MemoryPair: Hashable {
  let source: MemoryID
  let target: MemoryID

  init(source: MemoryID, target: MemoryID) {
    self.source = source
    self.target = target
  }

  init(_ observation: MemoryObservation) {
    self.init(source: observation.source, target: observation.target)
  }
}

/// The usage statistics of a memory.
package struct MemoryTally: Hashable, Sendable {
  package private(set) var uses: Int64 = 0
  /// The number of successful uses.
  package private(set) var successes: Int64 = 0
  private var rewardSum: Int64 = 0
  private var millisecondSum: Int64 = 0
  private var tokenSum: Int64 = 0

  package init() {}

  // Each value is below 2^41, so overflow takes 2^22 operations on one memory in one process
  // lifetime. Even then the sums wrap instead of trapping.
  mutating func add(_ use: MemoryUse, times: Int64) {
    uses += times
    successes += use.isSuccess ? times : 0
    rewardSum &+= times * use.reward.millionths
    millisecondSum &+= times * Int64(use.milliseconds)
    tokenSum &+= times * Int64(use.tokens)
  }

  /// The mean reward in millionths; `nil` without uses.
  package var rewardMillionths: Int64? { mean(rewardSum) }
  /// The mean time in milliseconds.
  package var milliseconds: Int64? { mean(millisecondSum) }
  /// The mean number of tokens.
  package var tokens: Int64? { mean(tokenSum) }

  private func mean(_ sum: Int64) -> Int64? { uses > 0 ? sum / uses : nil }
}
