package import Operations
package import Primitives
package import Records

/// All spaces, as the operations about them describe them.
///
/// Like live tables it is a function of the *set* of operations: every conflict is settled by their
/// stamps, so nodes that hold the same lanes agree on whose a space is, and on who may read it.
///
/// Invariants, whatever the order:
/// - **D1** A space belongs to who described it first. What its owner said last counts; what others
///   say about it changes nothing.
/// - **D2** Every key that was ever named for a space stays one of its keys: two partitioned nodes
///   may each have created it, and a writer adds a key when it finds none.
/// - **D3** A space that its owner has forgotten stays forgotten.
/// - **D4** The common space has no owner, everybody may read and write it, and nobody forgets it.
///
/// `SpaceDirectoryTests` checks D1, D3 and D4.
package struct SpaceDirectory: Sendable {
  /// What one agent has said of a space.
  private struct Voice {
    var last: OperationStamp
    var description: SpaceDescription
  }

  private struct Entry {
    var voices = SortedMap<AgentID, Voice>()
    /// The agent with the first description.
    var creator: (agent: AgentID, stamp: OperationStamp)?
    var knownKeys: [(stamp: OperationStamp, key: Digest)] = []
    /// By who says it, and whom it is about.
    var admissions: [(by: AgentID, reader: AgentID, stamp: OperationStamp, right: SpaceRight)] = []
    /// Who wants it forgotten.
    var forgetters: [AgentID] = []
    /// Lanes of nodes that have nothing left of it.
    var erasures: [LaneID] = []

    mutating func add(_ key: Digest, at stamp: OperationStamp) {
      if let place = knownKeys.firstIndex(where: { $0.key == key }) {
        knownKeys[place].stamp = min(knownKeys[place].stamp, stamp)
      } else {
        knownKeys.append((stamp, key))
      }
      knownKeys.sort { $0.stamp < $1.stamp }
    }

    func isForgotten(_ space: SpaceID) -> Bool {
      !forgetters.isEmpty && owner(of: space).map(forgetters.contains) == true
    }

    func owner(of space: SpaceID) -> AgentID? {
      if space == .common { return nil }
      return creator?.agent
    }
  }

  // For lookup alone: their order reaches no result.
  private var entries: [SpaceID: Entry] = [:]
  private var spacesOfAgents: [AgentID: [SpaceID]] = [:]
  private var labelsOfLanes: [LaneID: (stamp: OperationStamp, labels: [String])] = [:]
  /// Spaces that somebody wants forgotten.
  private var doubtful: [SpaceID] = []

  package init() {}

  /// How many spaces there are.
  package var count: Int { entries.count }

  /// Takes an operation; those about memories say nothing of spaces.
  package mutating func take(_ operation: MemoryOperation, at stamp: OperationStamp) {
    switch operation {
    case .describe(let description): take(description, stamp)
    case .admit(let admission): take(admission, stamp)
    case .addKey(let key): entries[key.space, default: Entry()].add(key.key, at: stamp)
    case .forget(let forgetting):
      guard forgetting.memory == nil else { return }
      entries[forgetting.space, default: Entry()].forgetters.append(forgetting.agent)
      doubtful.append(forgetting.space)
    case .erase(let erasure):
      entries[erasure.space, default: Entry()].erasures.append(stamp.lane)
    case .label(let labels):
      if let known = labelsOfLanes[stamp.lane], stamp < known.stamp { return }
      labelsOfLanes[stamp.lane] = (stamp, labels.list)
    case .remember, .use, .link, .observe, .support, .restore: break
    }
  }

  private mutating func take(_ description: SpaceDescription, _ stamp: OperationStamp) {
    let space = description.space
    note(space, of: description.agent)
    var entry = entries[space] ?? Entry()
    if entry.voices[description.agent].map({ $0.last < stamp }) ?? true {
      entry.voices[description.agent] = Voice(last: stamp, description: description)
    }
    if entry.creator.map({ (stamp, description.agent) < ($0.stamp, $0.agent) }) ?? true {
      entry.creator = (description.agent, stamp)
    }
    entry.add(description.key, at: stamp)
    entries[space] = entry
  }

  private mutating func take(_ admission: SpaceAdmission, _ stamp: OperationStamp) {
    note(admission.space, of: admission.reader)
    var entry = entries[admission.space] ?? Entry()
    let place = entry.admissions.firstIndex {
      $0.by == admission.agent && $0.reader == admission.reader
    }
    if let place {
      if entry.admissions[place].stamp < stamp {
        entry.admissions[place].stamp = stamp
        entry.admissions[place].right = admission.right
      }
    } else {
      entry.admissions.append((admission.agent, admission.reader, stamp, admission.right))
    }
    entries[admission.space] = entry
  }

  private mutating func note(_ space: SpaceID, of agent: AgentID) {
    if spacesOfAgents[agent]?.contains(space) == true { return }
    spacesOfAgents[agent, default: []].append(space)
  }
}

// MARK: - Reads

extension SpaceDirectory {
  /// A space that somebody has described; `nil` also for one that is forgotten.
  package func space(_ space: SpaceID) -> SpaceSummary? {
    guard let entry = entries[space], !entry.isForgotten(space),
      let creator = entry.creator, let voice = entry.voices[creator.agent]
    else { return nil }
    var description = voice.description
    if space == .common {
      (description.name, description.readers) = ("common", .swarm)
      (description.label, description.holders, description.lifetimeSeconds) = ("", 0, 0)
    }
    return SpaceSummary(
      owner: entry.owner(of: space), description: description, keys: entry.knownKeys.map(\.key),
      createdMilliseconds: creator.stamp.time.milliseconds, isCommon: space == .common)
  }

  /// The owner of `space(_:)`, which is cheaper to find.
  package func owner(of space: SpaceID) -> AgentID? {
    entries[space].flatMap { $0.isForgotten(space) ? nil : $0.owner(of: space) }
  }

  /// Whether a space is forgotten by who may say so (D3, D4).
  package func isForgotten(_ space: SpaceID) -> Bool {
    !doubtful.isEmpty && entries[space]?.isForgotten(space) == true
  }

  /// The space of an agent's own at present.
  package func ownSpace(of agent: AgentID) -> SpaceID {
    var forgotten: UInt64 = 0
    while isForgotten(.own(of: agent, after: forgotten)) { forgotten += 1 }
    return .own(of: agent, after: forgotten)
  }

  /// The spaces that are forgotten, ascending.
  package var forgotten: [SpaceID] { Set(doubtful).sorted().filter(isForgotten) }

  /// The lanes of the nodes that have said that nothing is left of a space, ascending.
  package func erasures(of space: SpaceID) -> [LaneID] {
    Set(entries[space]?.erasures ?? []).sorted()
  }

  /// What an agent may do in a space.
  package func right(of agent: AgentID, in space: SpaceID) -> SpaceRight {
    if isForgotten(space) { return .nothing }
    if space == .common || space == ownSpace(of: agent) { return .write }
    guard let summary = self.space(space) else { return .nothing }
    if summary.owner == agent { return .write }
    switch summary.description.readers {
    case .owner: return .nothing
    case .swarm: return .write
    case .admitted: return admissions(to: space).first { $0.reader == agent }?.right ?? .nothing
    }
  }

  /// Whom the owner of a space has let in, ascending.
  package func admissions(to space: SpaceID) -> [(reader: AgentID, right: SpaceRight)] {
    guard let entry = entries[space], let owner = entry.owner(of: space) else { return [] }
    return entry.admissions.filter { $0.by == owner && $0.right > .nothing }
      .map { ($0.reader, $0.right) }.sorted { $0.reader < $1.reader }
  }

  /// The spaces that an agent owns or was let into, ascending.
  package func spaces(of agent: AgentID) -> [SpaceID] {
    (spacesOfAgents[agent] ?? []).filter { space in
      guard let summary = self.space(space) else { return false }
      return summary.owner == agent || right(of: agent, in: space) > .nothing && space != .common
    }.sorted()
  }

  /// What the node of a lane is for, as it said last.
  package func labels(of lane: LaneID) -> [String] { labelsOfLanes[lane]?.labels ?? [] }

  /// Every space that is described and not forgotten, ascending. O(n log n).
  package var spaces: [SpaceID] { entries.keys.sorted().filter { space($0) != nil } }
}

/// A space at present.
package struct SpaceSummary: Sendable {
  /// Whose it is; `nil` for the common one.
  package let owner: AgentID?
  /// What the owner says of it.
  package let description: SpaceDescription
  /// Its public keys, the earliest first (D2).
  package let keys: [Digest]
  /// When it was made, in milliseconds since 1970.
  package let createdMilliseconds: UInt64
  /// Whether it is everybody's.
  package let isCommon: Bool
}
