package import Configuration
internal import MemoryCore
internal import Operations
internal import Primitives
package import Records

/// The cluster as a `MemoryCollector` sees it, through the node that makes the backup.
package protocol MemorySource: AnyObject {
  /// The recipients that must be able to decrypt a key for it to count as included.
  var keyRecipients: [ArchiveRecipient] { get }
  /// Returns the members, this node first. A member that replicates no space may be unreachable
  /// without making a backup incomplete.
  func members() throws -> [(node: NodeID, isReplica: Bool)]
  /// Calls `body` with every fact about whole spaces, final or not.
  func forEachSpaceFact(_ body: (MemoryFact) throws -> Void) throws
  /// Calls `body` with every fact about the memories of a space, final or not.
  func forEachFact(in space: SpaceID, _ body: (MemoryFact) throws -> Void) throws
  /// Returns the facts about one memory, final or not.
  func facts(about memory: MemoryID) throws -> [MemoryFact]
  /// Whether retention has removed a memory, and with it the fact of its deletion.
  func isPurged(_ memory: MemoryID, in space: SpaceID) throws -> Bool
  /// Sends a request to a member; returns `nil` if it does not respond.
  func query(_ member: NodeID, for request: BackupRequest) throws -> BackupResponse?
}

/// The backup stage that adds the memory contents and keys that an archive's records reference. A
/// card is a memory's metadata; a gap is an item left for a later archive to fetch.
///
/// ```
/// part or block ─► cards and keys in it ─► batch ─► this node, then the other members ─► records
/// gaps of the previous archive ───────────┘                     not found ─► lost, or a gap
/// ```
///
/// Invariants:
/// - **B1** Every content and key that the archive references is included, erased, lost, or in its
///   gaps.
/// - **B2** An item counts as lost only when every replica has responded without it.
/// - **B3** At most one batch of contents is in RAM.
package final class MemoryCollector {
  private let source: any MemorySource
  private let milliseconds: UInt64
  private let append: (ArchiveRecord) throws -> Void
  private var inventory: MemoryInventory
  private var gaps = MemoryGaps()
  private var listedCount = 0
  /// Loaded lazily, because most incremental archives have no memories.
  private var directory: SpaceDirectory?
  private var members: [(node: NodeID, isReplica: Bool)]?
  /// The members that are not queried again for this archive.
  private var unreachableNodes: Set<NodeID> = []
  /// The spaces whose keys are collected at the end.
  private var spacesWithKeys: Set<SpaceID> = []
  private var batch = Batch()

  /// The outstanding items of one request.
  private struct Batch {
    var cards: [MemoryID: MemoryMetadata] = [:]
    var keys: Set<SpaceKeyID> = []
    /// The keys that a member has, but did not encrypt to the recipients.
    var withheldKeys: Set<SpaceKeyID> = []
    var byteCount = 0

    var isEmpty: Bool { cards.isEmpty && keys.isEmpty }
    var isFull: Bool {
      byteCount >= BackupResponse.bytesTarget || cards.count + keys.count >= BackupRequest.countMax
    }

    var request: BackupRequest {
      var request = BackupRequest()
      request.keys = Array(keys)
      for memory in cards.keys.sorted() { request.contents[memory] = cards[memory]?.digest }
      return request
    }
  }

  /// Creates a collector for an archive made at the given Unix time.
  package init(
    from source: any MemorySource, at milliseconds: UInt64,
    append: @escaping (ArchiveRecord) throws -> Void
  ) {
    self.source = source
    self.milliseconds = milliseconds
    self.append = append
    inventory = MemoryInventory(keyRecipients: source.keyRecipients)
  }

  /// Collects the contents and keys that a record references.
  package func collect(_ record: ArchiveRecord) throws {
    for fact in try record.memoryFacts() {
      if case .remember(let card) = fact.operation {
        try enqueue(card.memory, in: card.space, extraFacts: [fact])
      } else if fact.operation.addsKey, let space = fact.operation.space {
        // The live tables of a node that crashed can lag behind its ledger.
        try loadDirectory()
        directory?.apply(fact.operation, at: fact.stamp)
        spacesWithKeys.insert(space)
      }
    }
  }

  /// Collects the keys, fills the previous archive's gaps, and returns the trailer.
  package func finish(filling previous: MemoryGaps) throws -> MemoryTrailer {
    try fill(previous)
    for space in spacesWithKeys.sorted() {
      try loadDirectory()
      for key in directory?.space(space)?.keys ?? [] {
        batch.keys.insert(SpaceKeyID(space: space, publicKey: key))
        batch.byteCount += ArchivedKey.bytesMax
        if batch.isFull { try flush() }
      }
    }
    try flush()
    if !gaps.spaces.isEmpty { gaps.unreachable = try unreachableReplicas().sorted() }
    return MemoryTrailer(inventory, gaps)
  }

  private func fill(_ previous: MemoryGaps) throws {
    // A space with unlisted gaps must be copied in full, so do that only if it can find new
    // content.
    let copiesSpaces =
      try previous.spaces.values.contains { $0.memories == nil } && hasChanged(previous.unreachable)
    for (space, gap) in previous.spaces.sorted(by: { $0.key < $1.key }) {
      try loadDirectory()
      if directory?.isForgotten(space) == true { continue }
      if gap.lacksKey { spacesWithKeys.insert(space) }
      if let memories = gap.memories {
        for memory in memories.sorted() { try enqueue(memory, in: space) }
      } else if copiesSpaces {
        try source.forEachFact(in: space) { fact in
          if case .remember(let card) = fact.operation { try enqueue(card.memory, in: space) }
        }
      } else {
        stopListing(space)
      }
    }
  }

  /// Whether a previously unreachable member now responds, or is no longer a replica.
  private func hasChanged(_ before: [NodeID]) throws -> Bool {
    for member in try allMembers() where before.contains(member.node) {
      _ = try query(member.node, for: BackupRequest())
    }
    let stillUnreachable = try unreachableReplicas()
    return !before.allSatisfy(stillUnreachable.contains)
  }

  // MARK: Batches

  private func enqueue(_ memory: MemoryID, in space: SpaceID, extraFacts: [MemoryFact] = []) throws
  {
    try loadDirectory()
    let facts = try source.facts(about: memory) + extraFacts
    if try source.isPurged(memory, in: space) { return }
    // The lanes can reach this node later than the gaps of its archives, as after a disk loss.
    guard !facts.isEmpty else { return recordGap(memory, in: space) }
    guard let card = directory?.retainedCard(of: memory, in: space, given: facts, at: milliseconds)
    else { return }
    // One id can have a card in each of two spaces, and a request names it once.
    if let other = batch.cards[memory], other != card { try flush() }
    batch.cards[memory] = card
    batch.byteCount += ArchivedContent.headBytes + Int(card.byteCount)
    if batch.isFull { try flush() }
  }

  /// Queries the members in order until the batch is complete, and accounts for the rest (B1).
  private func flush() throws {
    defer { batch = Batch() }
    guard !batch.isEmpty else { return }
    // Two rounds, because content can move from a member not yet queried to one already queried.
    for member in try allMembers() + allMembers() where !batch.isEmpty {
      if let response = try query(member.node, for: batch.request) { try include(response) }
    }
    let isLost = try unreachableReplicas().isEmpty
    for card in batch.cards.values {
      if isLost { inventory.lostContents += 1 } else { recordGap(card.memory, in: card.space) }
    }
    for key in batch.keys {
      if isLost, !batch.withheldKeys.contains(key) {
        inventory.lostKeys += 1
      } else {
        gaps.spaces[key.space, default: MemoryGaps.Gap()].lacksKey = true
      }
    }
  }

  private func include(_ response: BackupResponse) throws {
    for key in response.keys where batch.keys.contains(key.id) {
      guard key.isEncrypted(to: inventory.keyRecipients) else {
        batch.withheldKeys.insert(key.id)
        continue
      }
      batch.keys.remove(key.id)
      inventory.keys += 1
      try append(.key(key))
    }
    for content in response.contents {
      guard let card = batch.cards[content.memory], card.space == content.space,
        card.digest == content.digest
      else { continue }
      batch.cards[content.memory] = nil
      inventory.contents += 1
      try append(.text(content))
    }
  }

  // MARK: Gaps

  private func recordGap(_ memory: MemoryID, in space: SpaceID) {
    let insertion = gaps.spaces[space, default: MemoryGaps.Gap()].memories?.insert(memory)
    if let insertion, insertion.inserted { listedCount += 1 }
    if listedCount > MemoryGaps.listedMax { stopListing(space) }
  }

  private func stopListing(_ space: SpaceID) {
    listedCount -= gaps.spaces[space]?.memories?.count ?? 0
    gaps.spaces[space, default: MemoryGaps.Gap()].memories = nil
  }

  // MARK: The cluster

  private func query(_ member: NodeID, for request: BackupRequest) throws -> BackupResponse? {
    guard !unreachableNodes.contains(member) else { return nil }
    let response = try source.query(member, for: request)
    if response == nil { unreachableNodes.insert(member) }
    return response
  }

  private func allMembers() throws -> [(node: NodeID, isReplica: Bool)] {
    let all = try members ?? source.members()
    members = all
    return all
  }

  private func unreachableReplicas() throws -> [NodeID] {
    try allMembers().filter { $0.isReplica && unreachableNodes.contains($0.node) }.map(\.node)
  }

  private func loadDirectory() throws {
    guard directory == nil else { return }
    var loaded = SpaceDirectory()
    try source.forEachSpaceFact { loaded.apply($0.operation, at: $0.stamp) }
    directory = loaded
  }
}

extension MemoryOperation {
  /// Whether the operation can add a key to its space.
  fileprivate var addsKey: Bool {
    switch self {
    case .describe, .addKey: true
    case .admit, .remember, .use, .link, .observe, .forget, .label, .erase, .support, .restore,
      .overwrite:
      false
    }
  }
}
