package import Configuration
internal import MemoryCore
internal import Operations
internal import Primitives
package import Records

/// The cluster as a `MemoryCollector` sees it, through the node that makes the backup.
package protocol MemorySource: AnyObject {
  /// Who must be able to decrypt a key for it to count as included.
  var keyRecipients: [ArchiveRecipient] { get }
  /// The members, this node first. One that is no replica of anything may be unreachable without
  /// making a backup incomplete.
  func members() throws -> [(node: NodeID, isReplica: Bool)]
  /// Calls `body` with every fact about whole spaces, final or not.
  func forEachSpaceFact(_ body: (MemoryFact) throws -> Void) throws
  /// Calls `body` with every fact about the memories of a space, final or not.
  func forEachFact(in space: SpaceID, _ body: (MemoryFact) throws -> Void) throws
  /// The facts about one memory, final or not.
  func facts(about memory: MemoryID) throws -> [MemoryFact]
  /// Asks a member; `nil` when it does not respond.
  func ask(_ member: NodeID, for request: BackupRequest) throws -> BackupShare?
}

/// The part of making an archive that adds the texts and keys which its other records name.
///
/// ```
/// part or block ─► cards and keys in it ─► batch ─► this node, then the other members ─► records
/// gaps of the archive before ─────────────┘                     nobody has it ─► lost, or a gap
/// ```
///
/// Invariants:
/// - **B1** Every text and key that the archive names is included, erased, lost, or in its gaps.
/// - **B2** Something counts as lost only when every replica has responded without it.
/// - **B3** It holds one batch of texts at a time, however many there are.
package final class MemoryCollector {
  private let source: any MemorySource
  private let milliseconds: UInt64
  private let append: (ArchiveRecord) throws -> Void
  private var inventory: MemoryInventory
  private var gaps = MemoryGaps()
  private var listedCount = 0
  /// Read on first use, because most increments have no memories.
  private var directory: SpaceDirectory?
  private var members: [(node: NodeID, isReplica: Bool)]?
  /// The members that are not asked again for this archive.
  private var unreachable: Set<NodeID> = []
  /// The spaces whose keys are collected at the end.
  private var keyedSpaces: Set<SpaceID> = []
  private var batch = Batch()

  /// What is still to be found of one request.
  private struct Batch {
    var cards: [MemoryID: MemoryMetadata] = [:]
    var keys: Set<SpaceKeyName> = []
    /// The keys that a member has, but did not encrypt to the recipients.
    var withheld: Set<SpaceKeyName> = []
    var byteCount = 0

    var isEmpty: Bool { cards.isEmpty && keys.isEmpty }
    var isFull: Bool {
      byteCount >= BackupShare.bytesTarget || cards.count + keys.count >= BackupRequest.countMax
    }

    var request: BackupRequest {
      var request = BackupRequest()
      request.keys = Array(keys)
      for memory in cards.keys.sorted() { request.texts[memory] = cards[memory]?.digest }
      return request
    }
  }

  /// Prepares to collect for an archive that is made at a time, in milliseconds since 1970.
  package init(
    from source: any MemorySource, at milliseconds: UInt64,
    append: @escaping (ArchiveRecord) throws -> Void
  ) {
    self.source = source
    self.milliseconds = milliseconds
    self.append = append
    inventory = MemoryInventory(keyRecipients: source.keyRecipients)
  }

  /// Collects what a record of the archive names.
  package func take(_ record: ArchiveRecord) throws {
    for fact in try record.memoryFacts() {
      if case .remember(let card) = fact.operation {
        try want(card.memory, in: card.space, knowing: [fact])
      } else if fact.operation.namesKey, let space = fact.operation.space {
        // The live tables of a node that crashed can lag behind its ledger.
        try loadDirectory()
        directory?.apply(fact.operation, at: fact.stamp)
        keyedSpaces.insert(space)
      }
    }
  }

  /// Collects the keys and what the archive before lacks, and returns the archive's trailer.
  package func finish(filling previous: MemoryGaps) throws -> MemoryTrailer {
    try fill(previous)
    for space in keyedSpaces.sorted() {
      try loadDirectory()
      for key in directory?.space(space)?.keys ?? [] {
        batch.keys.insert(SpaceKeyName(space: space, publicKey: key))
        batch.byteCount += ArchivedKey.bytesMax
        if batch.isFull { try flush() }
      }
    }
    try flush()
    if !gaps.spaces.isEmpty { gaps.unreachable = try unreachableReplicas().sorted() }
    return MemoryTrailer(inventory, gaps)
  }

  private func fill(_ previous: MemoryGaps) throws {
    // A space with unlisted gaps is copied whole, so only when that can find something new.
    let copiesSpaces =
      try previous.spaces.values.contains { $0.texts == nil } && hasChanged(previous.unreachable)
    for (space, gap) in previous.spaces.sorted(by: { $0.key < $1.key }) {
      try loadDirectory()
      if directory?.isForgotten(space) == true { continue }
      if gap.lacksKey { keyedSpaces.insert(space) }
      if let texts = gap.texts {
        for memory in texts.sorted() { try want(memory, in: space) }
      } else if copiesSpaces {
        try source.forEachFact(in: space) { fact in
          if case .remember(let card) = fact.operation { try want(card.memory, in: space) }
        }
      } else {
        stopListing(space)
      }
    }
  }

  /// Whether one of the members that were unreachable responds now, or is no replica any more.
  private func hasChanged(_ before: [NodeID]) throws -> Bool {
    for member in try allMembers() where before.contains(member.node) {
      _ = try ask(member.node, for: BackupRequest())
    }
    let still = try unreachableReplicas()
    return !before.allSatisfy(still.contains)
  }

  // MARK: Batches

  private func want(_ memory: MemoryID, in space: SpaceID, knowing: [MemoryFact] = []) throws {
    try loadDirectory()
    let facts = try source.facts(about: memory) + knowing
    // The lanes can reach this node later than the gaps of its archives, as after a disk loss.
    guard !facts.isEmpty else { return noteGap(memory, in: space) }
    guard let card = directory?.retainedCard(of: memory, in: space, given: facts, at: milliseconds)
    else { return }
    // One id can have a card in each of two spaces, and a request names it once.
    if let other = batch.cards[memory], other != card { try flush() }
    batch.cards[memory] = card
    batch.byteCount += ArchivedText.headBytes + Int(card.byteCount)
    if batch.isFull { try flush() }
  }

  /// Asks the members in turn until the batch is complete, and accounts for the rest (B1).
  private func flush() throws {
    defer { batch = Batch() }
    guard !batch.isEmpty else { return }
    // Twice, because a text can move to a member that was asked from one that was not asked yet.
    for member in try allMembers() + allMembers() where !batch.isEmpty {
      if let share = try ask(member.node, for: batch.request) { try include(share) }
    }
    let isLost = try unreachableReplicas().isEmpty
    for card in batch.cards.values {
      if isLost { inventory.lostTexts += 1 } else { noteGap(card.memory, in: card.space) }
    }
    for key in batch.keys {
      if isLost, !batch.withheld.contains(key) {
        inventory.lostKeys += 1
      } else {
        gaps.spaces[key.space, default: MemoryGaps.Gap()].lacksKey = true
      }
    }
  }

  private func include(_ share: BackupShare) throws {
    for key in share.keys where batch.keys.contains(key.name) {
      guard key.isEncrypted(to: inventory.keyRecipients) else {
        batch.withheld.insert(key.name)
        continue
      }
      batch.keys.remove(key.name)
      inventory.keys += 1
      try append(.key(key))
    }
    for text in share.texts {
      guard let card = batch.cards[text.memory], card.space == text.space,
        card.digest == text.digest
      else { continue }
      batch.cards[text.memory] = nil
      inventory.texts += 1
      try append(.text(text))
    }
  }

  // MARK: Gaps

  private func noteGap(_ memory: MemoryID, in space: SpaceID) {
    let added = gaps.spaces[space, default: MemoryGaps.Gap()].texts?.insert(memory)
    if added?.inserted == true { listedCount += 1 }
    if listedCount > MemoryGaps.listedMax { stopListing(space) }
  }

  private func stopListing(_ space: SpaceID) {
    listedCount -= gaps.spaces[space]?.texts?.count ?? 0
    gaps.spaces[space, default: MemoryGaps.Gap()].texts = nil
  }

  // MARK: The cluster

  private func ask(_ member: NodeID, for request: BackupRequest) throws -> BackupShare? {
    guard !unreachable.contains(member) else { return nil }
    let share = try source.ask(member, for: request)
    if share == nil { unreachable.insert(member) }
    return share
  }

  private func allMembers() throws -> [(node: NodeID, isReplica: Bool)] {
    let all = try members ?? source.members()
    members = all
    return all
  }

  private func unreachableReplicas() throws -> [NodeID] {
    try allMembers().filter { $0.isReplica && unreachable.contains($0.node) }.map(\.node)
  }

  private func loadDirectory() throws {
    guard directory == nil else { return }
    var loaded = SpaceDirectory()
    try source.forEachSpaceFact { loaded.apply($0.operation, at: $0.stamp) }
    directory = loaded
  }
}

extension MemoryOperation {
  /// Whether the operation can give its space a key.
  fileprivate var namesKey: Bool {
    switch self {
    case .describe, .addKey: true
    case .admit, .remember, .use, .link, .observe, .forget, .label, .erase, .support, .restore:
      false
    }
  }
}
