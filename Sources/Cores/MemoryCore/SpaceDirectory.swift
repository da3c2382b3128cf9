package import Operations
package import Primitives
package import Records

/// The directory of all spaces, as derived from their operations.
///
/// Like the live tables, it is a function of the *set* of operations. Stamps resolve every
/// conflict, so nodes with the same lanes agree on each space's owner and readers.
///
/// Invariants, in any order of application:
/// - **D1** The first agent to describe a space owns it. The owner's latest description wins; those
///   of other agents are ignored.
/// - **D2** Every key ever announced for a space remains one of its keys: two partitioned nodes may
///   each have created the space, and a writer adds a key when it finds none.
/// - **D3** A space that its owner has forgotten stays forgotten.
/// - **D4** The common space has no owner, is readable and writable by all agents, and cannot be
///   forgotten.
///
/// `SpaceDirectoryTests` checks all four.
package struct SpaceDirectory: Sendable {
  /// One agent's latest description of a space.
  private struct AgentDescription {
    var last: OperationStamp
    var description: SpaceDescription
  }

  private struct Entry {
    var descriptions = SortedMap<AgentID, AgentDescription>()
    /// The agent with the first description.
    var creator: (agent: AgentID, stamp: OperationStamp)?
    var knownKeys: [(stamp: OperationStamp, key: Digest)] = []
    /// The latest grant for each grantor and reader.
    var admissions:
      [(grantor: AgentID, reader: AgentID, stamp: OperationStamp, right: SpaceRight)] = []
    /// The agents that requested its deletion.
    var forgottenBy: [AgentID] = []
    /// The lanes of the nodes that have erased the space.
    var erasures: [LaneID] = []

    mutating func add(_ key: Digest, at stamp: OperationStamp) {
      if let index = knownKeys.firstIndex(where: { $0.key == key }) {
        knownKeys[index].stamp = min(knownKeys[index].stamp, stamp)
      } else {
        knownKeys.append((stamp, key))
      }
      knownKeys.sort { $0.stamp < $1.stamp }
    }

    func isForgotten(_ space: SpaceID) -> Bool {
      guard !forgottenBy.isEmpty, let owner = owner(of: space) else { return false }
      return forgottenBy.contains(owner)
    }

    func owner(of space: SpaceID) -> AgentID? {
      if space == .common { return nil }
      return creator?.agent
    }
  }

  // Only for lookup: no result depends on the order.
  private var entries: [SpaceID: Entry] = [:]
  private var spacesByAgent: [AgentID: [SpaceID]] = [:]
  private var labelsByLane: [LaneID: (stamp: OperationStamp, labels: [String])] = [:]
  /// Spaces whose deletion any agent has requested, authorized or not.
  private var forgetRequests: [SpaceID] = []

  package init() {}

  /// The number of spaces.
  package var count: Int { entries.count }

  /// Applies an operation. Those about single memories are ignored.
  package mutating func apply(_ operation: MemoryOperation, at stamp: OperationStamp) {
    switch operation {
    case .describe(let description): apply(description, stamp)
    case .admit(let admission): apply(admission, stamp)
    case .addKey(let key): entries[key.space, default: Entry()].add(key.key, at: stamp)
    case .forget(let deletion):
      guard deletion.memory == nil else { return }
      entries[deletion.space, default: Entry()].forgottenBy.append(deletion.agent)
      forgetRequests.append(deletion.space)
    case .erase(let erasure):
      entries[erasure.space, default: Entry()].erasures.append(stamp.lane)
    case .label(let labels):
      if let existing = labelsByLane[stamp.lane], stamp < existing.stamp { return }
      labelsByLane[stamp.lane] = (stamp, labels.list)
    case .remember, .use, .link, .observe, .support, .restore, .overwrite: break
    }
  }

  private mutating func apply(_ description: SpaceDescription, _ stamp: OperationStamp) {
    let space = description.space
    addToIndex(space, of: description.agent)
    var entry = entries[space] ?? Entry()
    if entry.descriptions[description.agent].map({ $0.last < stamp }) ?? true {
      entry.descriptions[description.agent] = AgentDescription(
        last: stamp, description: description)
    }
    if entry.creator.map({ (stamp, description.agent) < ($0.stamp, $0.agent) }) ?? true {
      entry.creator = (description.agent, stamp)
    }
    entry.add(description.key, at: stamp)
    entries[space] = entry
  }

  private mutating func apply(_ admission: SpaceAdmission, _ stamp: OperationStamp) {
    addToIndex(admission.space, of: admission.reader)
    var entry = entries[admission.space] ?? Entry()
    let index = entry.admissions.firstIndex {
      $0.grantor == admission.agent && $0.reader == admission.reader
    }
    if let index {
      if entry.admissions[index].stamp < stamp {
        entry.admissions[index].stamp = stamp
        entry.admissions[index].right = admission.right
      }
    } else {
      entry.admissions.append((admission.agent, admission.reader, stamp, admission.right))
    }
    entries[admission.space] = entry
  }

  private mutating func addToIndex(_ space: SpaceID, of agent: AgentID) {
    if spacesByAgent[agent, default: []].contains(space) { return }
    spacesByAgent[agent, default: []].append(space)
  }
}

// MARK: - Reads

extension SpaceDirectory {
  /// Returns a space, or `nil` if it is undescribed or forgotten.
  package func space(_ space: SpaceID) -> SpaceSummary? {
    guard let entry = entries[space], !entry.isForgotten(space),
      let creator = entry.creator, let latest = entry.descriptions[creator.agent]
    else { return nil }
    var description = latest.description
    if space == .common {
      (description.name, description.readers) = ("common", .swarm)
      description.label = ""
      description.replicas = 0
      description.lifetimeSeconds = 0
    }
    return SpaceSummary(
      owner: entry.owner(of: space), description: description, keys: entry.knownKeys.map(\.key),
      createdMilliseconds: creator.stamp.time.milliseconds, isCommon: space == .common)
  }

  /// Returns a space's owner, more cheaply than `space(_:)`.
  package func owner(of space: SpaceID) -> AgentID? {
    entries[space].flatMap { $0.isForgotten(space) ? nil : $0.owner(of: space) }
  }

  /// Returns whether a space's owner has forgotten it (D3, D4).
  package func isForgotten(_ space: SpaceID) -> Bool {
    guard !forgetRequests.isEmpty, let entry = entries[space] else { return false }
    return entry.isForgotten(space)
  }

  /// Returns an agent's current private space.
  package func ownSpace(of agent: AgentID) -> SpaceID {
    var generation: UInt64 = 0
    while isForgotten(.own(of: agent, after: generation)) { generation += 1 }
    return .own(of: agent, after: generation)
  }

  /// The spaces that are forgotten, ascending.
  package var forgotten: [SpaceID] { Set(forgetRequests).sorted().filter(isForgotten) }

  /// Returns the lanes of the nodes that have confirmed erasing a space, sorted.
  package func erasures(of space: SpaceID) -> [LaneID] {
    Set(entries[space]?.erasures ?? []).sorted()
  }

  /// Returns an agent's access right in a space.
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

  /// Returns the grants of a space's owner, sorted by reader.
  package func admissions(to space: SpaceID) -> [(reader: AgentID, right: SpaceRight)] {
    guard let entry = entries[space], let owner = entry.owner(of: space) else { return [] }
    return entry.admissions.filter { $0.grantor == owner && $0.right > .nothing }
      .map { ($0.reader, $0.right) }.sorted { $0.reader < $1.reader }
  }

  /// Returns the spaces that an agent owns or was granted access to, sorted.
  package func spaces(of agent: AgentID) -> [SpaceID] {
    (spacesByAgent[agent] ?? []).filter { space in
      guard let summary = self.space(space) else { return false }
      return summary.owner == agent || right(of: agent, in: space) > .nothing && space != .common
    }.sorted()
  }

  /// Returns the placement labels that a lane's node last announced.
  package func labels(of lane: LaneID) -> [String] { labelsByLane[lane]?.labels ?? [] }

  /// Every space that is described and not forgotten, ascending. O(n log n).
  package var spaces: [SpaceID] { entries.keys.sorted().filter { space($0) != nil } }
}

/// A space's current state.
package struct SpaceSummary: Sendable {
  /// `nil` for the common space.
  package let owner: AgentID?
  /// The owner's latest description.
  package let description: SpaceDescription
  /// Its public keys, the earliest first (D2).
  package let keys: [Digest]
  /// The creation time, in milliseconds since 1970.
  package let createdMilliseconds: UInt64
  /// Whether this is the space shared by all agents.
  package let isCommon: Bool
}
