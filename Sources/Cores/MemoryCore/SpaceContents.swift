package import Operations
internal import Primitives
package import Records

/// Memories of one space without their texts, as the operations about them lead to them.
///
/// A function of the set of operations, like `SpaceDirectory`. What it says of a memory depends
/// only on the operations that are about it or mention it, and on those of its copy or original, so
/// nobody has to read a whole space.
///
/// Invariants, whatever the order:
/// - **C1** Of several cards with one name the one with the smallest stamp counts.
/// - **C2** A memory that another one replaces stays replaced, and one that was forgotten by its
///   author or the space's owner stays forgotten, also when it comes later. A restricted card
///   replaces only memories of its own agent.
/// - **C3** Uses and observations add up; of those with one request that with the smallest stamp
///   counts.
/// - **C4** Of what one agent says of one link, or of one insight, the latest counts.
/// - **C5** The text of a memory is that of the latest copy that its author has restored, if there
///   is one. A copy is replaced and forgotten with its memory.
///
/// `SpaceContentsTests` checks C1 to C5.
package struct SpaceContents: Sendable {
  /// The space.
  package let space: SpaceID
  /// Whose it is; `nil` for everybody's.
  package var owner: AgentID?

  // For lookup alone.
  var entries: [MemoryID: MemoryEntry] = [:]
  var uses: [CountKey: (stamp: OperationStamp, use: MemoryUse)] = [:]
  var observations: [CountKey: (stamp: OperationStamp, observation: MemoryObservation)] = [:]
  var effects: [MemoryPair: Effect] = [:]

  package init(space: SpaceID, owner: AgentID?) {
    self.space = space
    self.owner = owner
  }

  /// Takes an operation, once.
  package mutating func take(_ operation: MemoryOperation, at stamp: OperationStamp) {
    switch operation {
    case .remember(let card): take(card, stamp)
    case .use(let use): take(use, stamp)
    case .link(let link): take(link, stamp)
    case .observe(let observation): take(observation, stamp)
    case .forget(let forgetting):
      guard let memory = forgetting.memory else { return }
      entries[memory, default: MemoryEntry()].forgetters.append(forgetting.agent)
    case .support(let support):
      var entry = entries[support.memory] ?? MemoryEntry()
      let known = entry.supporters[support.agent]
      if known.map({ $0.stamp < stamp }) ?? true {
        entry.supporters[support.agent] = (stamp, support.isSupporting)
      }
      entries[support.memory] = entry
    case .restore(let restoration):
      entries[restoration.memory, default: MemoryEntry()].restorations.append((stamp, restoration))
      let known = entries[restoration.copy]?.original ?? restoration.memory
      entries[restoration.copy, default: MemoryEntry()].original = min(known, restoration.memory)
    case .describe, .admit, .label, .erase, .addKey: break
    }
  }

  private mutating func take(_ card: MemoryMetadata, _ stamp: OperationStamp) {
    var entry = entries[card.memory] ?? MemoryEntry()
    if entry.card.map({ stamp < $0.stamp }) ?? true { entry.card = (stamp, card) }
    entries[card.memory] = entry
    for memory in card.replaced where memory != card.memory {
      entries[memory, default: MemoryEntry()].replacers.append(
        (stamp, card.memory, card.isRestricted ? card.agent : nil))
    }
  }

  private mutating func take(_ use: MemoryUse, _ stamp: OperationStamp) {
    let key = CountKey(request: use.request, memory: use.memory)
    let known = uses[key]
    if let known, known.stamp <= stamp { return }
    uses[key] = (stamp, use)
    var tally = entries[use.memory]?.tally ?? MemoryTally()
    if let known { tally.add(known.use, times: -1) }
    tally.add(use, times: 1)
    entries[use.memory, default: MemoryEntry()].tally = tally
  }

  private mutating func take(_ link: MemoryLink, _ stamp: OperationStamp) {
    var entry = entries[link.source] ?? MemoryEntry()
    let place = entry.links.firstIndex {
      $0.link.target == link.target && $0.link.agent == link.agent
        && $0.link.relation == link.relation
    }
    if let place {
      if entry.links[place].stamp < stamp { entry.links[place] = (stamp, link) }
    } else {
      entry.links.append((stamp, link))
      entries[link.target, default: MemoryEntry()].sources.append(link.source)
    }
    entries[link.source] = entry
  }

  private mutating func take(_ observation: MemoryObservation, _ stamp: OperationStamp) {
    let key = CountKey(request: observation.request, memory: observation.source)
    let known = observations[key]
    if let known, known.stamp <= stamp { return }
    observations[key] = (stamp, observation)
    if let old = known?.observation {
      effects[MemoryPair(old), default: Effect()].add(old, times: -1)
    }
    effects[MemoryPair(observation), default: Effect()].add(observation, times: 1)
  }
}

/// What is known of a memory, some of which may come before it.
struct MemoryEntry {
  var card: (stamp: OperationStamp, card: MemoryMetadata)?
  /// The cards that name it as replaced; a restricted one with its agent.
  var replacers: [(stamp: OperationStamp, memory: MemoryID, restriction: AgentID?)] = []
  /// Who wants it forgotten.
  var forgetters: [AgentID] = []
  var tally = MemoryTally()
  var supporters = SortedMap<AgentID, (stamp: OperationStamp, isSupporting: Bool)>()
  /// Links that begin here.
  var links: [(stamp: OperationStamp, link: MemoryLink)] = []
  /// Memories from which links lead here, each as often as there are some.
  var sources: [MemoryID] = []
  /// Restorations of its text, by whichever agent.
  var restorations: [(stamp: OperationStamp, restoration: MemoryRestoration)] = []
  /// The memory that a restoration calls this card a copy of.
  var original: MemoryID?

  /// The memories that take its place, the newest last.
  var replacements: [(stamp: OperationStamp, memory: MemoryID)] {
    replacers.filter { $0.restriction == nil || $0.restriction == card?.card.agent }
      .sorted { $0.stamp < $1.stamp }.map { ($0.stamp, $0.memory) }
  }
}

/// A request to count something about a memory.
struct CountKey: Hashable {
  let request: CountRequestID
  let memory: MemoryID
}

/// Two memories of which one may lead to the other.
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

/// What the uses of a memory came to.
package struct MemoryTally: Hashable, Sendable {
  /// How often it was used.
  package private(set) var uses: Int64 = 0
  /// How often that helped.
  package private(set) var successes: Int64 = 0
  private var rewardSum: Int64 = 0
  private var millisecondSum: Int64 = 0
  private var tokenSum: Int64 = 0

  package init() {}

  // Each number is below 2^41, and nobody writes 2^22 operations about one memory within one life
  // of a program; should somebody, sums go round and nothing fails.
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
