internal import Crypto
internal import MemoryCore
internal import Primitives
internal import Records
internal import Wire

/// The rules of memory replication, restated over what stores hold.
extension World {
  // MARK: Acknowledged at quorum survives any minority

  /// Notes which of the texts that a node was offered its disk now holds, with their keys.
  func noteSyncedTexts(at index: Int) {
    guard let memories = nodes[index].memories else { return }
    for text in memories.offered where nodes[index].memoryStore.canDecrypt(text) {
      operations.copies[text.digest, default: []].insert(nodes[index].id)
    }
    memories.offered = []
  }

  /// Checks a text whose write is reported as replicated, by the view in which that was decided. A
  /// disk counts that had it and has lost it or handed it over since: the writer could not know.
  func checkReplicated(_ text: EncryptedContent, isQuorum: Bool, in view: ReplicaView, at index: Int) {
    guard !isForgottenAnywhere(text.space) else { return }
    let holders = nodes.filter { node in
      var disk = node.memoryStore
      disk.crash()
      return disk.canDecrypt(text) || operations.copies[text.digest]?.contains(node.id) == true
    }.map(\.id)
    let members = view.members.filter { !$0.isEdge }
    let replicas = Placement.replicas(
      of: text.space, among: members.map { PlacedNode(node: $0.node, labels: []) })
    let count = replicas.count(where: holders.contains)
    guard isQuorum ? count <= replicas.count / 2 : holders.isEmpty else { return }
    report(
      .memoriesSurvive, index,
      "memory \(text.memory.low) is acknowledged at \(isQuorum ? "quorum" : "local"), but "
        + "\(count) of its \(replicas.count) replicas have synced it with its key")
  }

  private func isForgottenAnywhere(_ space: SpaceID) -> Bool {
    nodes.contains { $0.memories?.forgottenSpaces.contains(space) == true }
  }

  // MARK: Erased stays erased

  /// Checks that a node stores nothing of an arriving parcel that its facts say is forgotten.
  func checkIntake(of bytes: [UInt8]?, at index: Int, during step: () -> Void) {
    // A receipt is no parcel, and brings nothing.
    guard let memories = nodes[index].memories, let bytes,
      let parcel = try? ReplicaBatch(decoding: bytes)
    else { return step() }
    func forgottenCount() -> Int {
      let store = nodes[index].memoryStore
      let spaces = parcel.spaces.filter(memories.forgottenSpaces.contains)
      return spaces.reduce(0) { $0 + store.secrets(of: $1).count }
        + parcel.texts.count { memories.isForgotten($0) && store.text(of: $0.memory) != nil }
    }
    if parcel.texts.contains(where: memories.isForgotten) { probes[.forgottenTextOffered] += 1 }
    memories.offered += parcel.texts
    let before = forgottenCount()
    step()
    if forgottenCount() > before {
      report(.erasedStaysErased, index, "a text or key is stored after it was forgotten")
    }
  }

  /// Checks that a node which confirms the erasure of a space has nothing of it on its disk.
  func checkErased(_ space: SpaceID, at index: Int) {
    var disk = nodes[index].memoryStore
    disk.crash()
    guard !disk.holdsNothing(of: space) else { return }
    report(
      .erasedStaysErased, index, "it confirms the erasure of a space that is still on its disk")
  }

  // MARK: Convergence

  /// A node whose replication is not at rest, or that places spaces on other members than there
  /// are.
  func findMemoryDifference() -> (node: Int?, text: String)? {
    let ids = members.map(\.id).sorted()
    for node in members {
      guard let memories = node.memories else { continue }
      if memories.core.view.members.map(\.node) != ids {
        return (node.index, "it places memories by an outdated membership")
      }
      if !memories.core.status.isReady { return (node.index, "\(memories.core.status)") }
      if !memories.writes.isEmpty { return (node.index, "a memory write has no response") }
    }
    return nil
  }
}

extension SimulatedMemories {
  fileprivate func isForgotten(_ text: EncryptedContent) -> Bool {
    forgottenSpaces.contains(text.space) || forgottenMemories.contains(text.memory)
  }
}

extension VolatileReplicaStore {
  /// Whether exactly this text is stored, and its key. Until a card decides between two
  /// ciphertexts of one memory, one of them is stored under its digest.
  func canDecrypt(_ wanted: EncryptedContent) -> Bool {
    [wanted.memory, MemoryID(truncating: wanted.digest)].contains {
      text(of: $0)?.bytes == wanted.bytes
    }
      && secrets(of: wanted.space).contains { wanted.isEncrypted(to: $0.publicKey) }
  }

  /// Whether no text and no key of a space is stored.
  func holdsNothing(of space: SpaceID) -> Bool {
    secrets(of: space).isEmpty && memories(of: space, limit: 1).isEmpty
  }
}
