internal import Crypto
internal import MemoryCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records

/// Remembering, forgetting a memory, and erasing a space.
extension WriteKind {
  static let ofMemories = [memory, forgottenMemory, contestedMemory, erasedSpace]

  /// Spaces that all nodes write to: enough for every node to replicate some, and not all.
  private static let sharedSpaceCount: UInt64 = 7

  private static let memory = WriteKind(name: "memory") { write in
    let space = sharedSpace(for: write)
    write.remember(in: space) { card in
      write.acknowledge(by: .replicasConverge) { node in
        guard let core = node.memories?.core, core.directory.space(space) != nil,
          !node.memoryStore.facts(about: MemoryReference(card.memory, in: space)).isEmpty
        else { return false }
        return core.isReplica(of: space)
          ? node.memoryStore.canRead(card) : node.memoryStore.text(of: card.memory) == nil
      } describe: {
        $0.describe(card)
      }
    }
  }

  private static let forgottenMemory = WriteKind(name: "forgotten memory") { write in
    let space = sharedSpace(for: write)
    write.remember(in: space) { card in
      guard write.number.isMultiple(of: 2), write.rules >= MemoryRestoration.protocolVersion else {
        return write.forget(card)
      }
      // As when an import stores its text again while another node deletes it.
      write.remember(MemoryID(high: 0xc091, low: write.number), in: space) { copy in
        let restoration = MemoryRestoration(
          agent: writer, space: space, memory: card.memory, copy: copy.memory)
        write.submit([.memory(.restore(restoration))]) {
          write.forget(card, with: [copy.memory])
        }
      }
    }
  }

  /// Another agent tries to replace a memory, and a link from it is claimed and withdrawn.
  private static let contestedMemory = WriteKind(name: "contested memory") { write in
    let (space, other) = (sharedSpace(for: write), MemoryID(high: 0xc047, low: write.number))
    write.remember(in: space) { card in
      var rival = MemoryMetadata(
        agent: AgentID(high: 0xc047, low: 1), space: space, memory: other, form: .fact,
        expiresMilliseconds: 1, replaced: [card.memory], digest: .zero, byteCount: 1)
      rival.isRestricted = true
      let claim = MemoryLink(
        agent: writer, space: space, source: card.memory, target: other, relation: "causes",
        uplift: SignedFraction(0), confidenceMillionths: 1, reason: nil)
      let removal = MemoryLink(
        removing: "causes", agent: writer, space: space, source: card.memory, target: other)
      let operations: [MemoryOperation] =
        write.rules >= MemoryMetadata.keyVersion
        ? [.remember(rival), .link(claim), .link(removal)] : [.link(claim)]
      write.submit(operations.map { .memory($0) }) {
        write.acknowledge(by: .replicasConverge) { node in
          var contents = SpaceContents(space: space, owner: nil)
          for name in [other, card.memory] {
            for fact in node.memoryStore.facts(about: MemoryReference(name, in: space)) {
              if let operation = fact.operation { contents.apply(operation, at: fact.stamp) }
            }
          }
          return contents.memory(card.memory)?.isCurrent(at: 0) == true
            && (operations.count == 1 || contents.claims(at: card.memory).isEmpty)
        }
      }
    }
  }

  private static let erasedSpace = WriteKind(name: "erased space") { write in
    let space: SpaceID = write.identifier()
    write.remember(in: space) { _ in
      // Another client writes to the space meanwhile, and is promised nothing.
      write.world.startWrite(
        WriteKind(name: "late memory", timeout: .milliseconds(500)) {
          $0.remember(in: space) { _ in }
        })
      write.submit([.memory(.forget(MemoryDeletion(agent: writer, space: space, memory: nil)))]) {
        write.acknowledge(by: .erasedStaysErased) { $0.memoryStore.holdsNothing(of: space) }
      }
    }
  }

  private static func sharedSpace(for write: CheckedWrite) -> SpaceID {
    SpaceID(high: 0x5ace, low: write.number % sharedSpaceCount)
  }
}

extension SimulatedNode {
  /// What the node is to a memory, and what it stores of it.
  fileprivate func describe(_ card: MemoryMetadata) -> String {
    let hasCard = !memoryStore.facts(about: MemoryReference(card.memory, in: card.space)).isEmpty
    let text = memoryStore.text(of: card.memory)
    let content =
      text == nil
      ? "no text"
      : text?.digest != card.digest
        ? "another text" : memoryStore.canRead(card) ? "text and key" : "text without key"
    return (memories?.core.isReplica(of: card.space) == true ? "replica" : "no replica")
      + (hasCard ? "" : ", no card") + ", \(content)"
  }
}

extension CheckedWrite {
  /// Forgets a memory. Its copies must go too, although the operation does not name them.
  fileprivate func forget(_ card: MemoryMetadata, with copies: [MemoryID] = []) {
    let forgetting = MemoryDeletion(agent: WriteKind.writer, space: card.space, memory: card.memory)
    submit([.memory(.forget(forgetting))]) {
      self.acknowledge(by: .erasedStaysErased) { node in
        ([card.memory] + copies).allSatisfy { node.memoryStore.text(of: $0) == nil }
      }
    }
  }

  /// Writes a memory as `AgentService` does: the text to its replicas, then the card into the lane.
  fileprivate func remember(
    _ memory: MemoryID? = nil, in space: SpaceID, renewingKey: Bool = false,
    then next: @escaping (MemoryMetadata) -> Void
  ) {
    let home = world.nodes[node]
    guard let memories = home.memories, !memories.core.directory.isForgotten(space) else {
      return fail("the space is forgotten")
    }
    do {
      let key = try memories.core.writeKey(
        of: space, renewing: renewingKey, store: &home.memoryStore,
        newSeed: { Digest(words: 0x75, number, 0, world.memoryRandom.next()) })
      let text = VolatileReplicaStore.text(
        memory ?? identifier(), in: space, to: key.publicKey, body: Array("Memory \(number)".utf8))
      try replicate(text) { outcome, view in
        switch outcome {
        case .replicated:
          self.world.checkReplicated(text, isQuorum: self.level != .local, in: view, at: self.node)
          self.writeCard(of: text, key, then: next)
        case .needsKey where !renewingKey:
          self.world.probes[.keyRenewed] += 1
          self.remember(memory, in: space, renewingKey: true, then: next)
        case .needsKey, .unavailable: self.reject()
        }
      }
    } catch {
      world.report(.coreInvariants, node, "a write fails on a valid store: \(error)")
    }
  }

  private func replicate(
    _ text: EncryptedContent, done: @escaping (ReplicaOutcome, ReplicaView) -> Void
  ) throws {
    let home = world.nodes[node]
    guard let memories = home.memories else { return }
    let parcel = try memories.core.stage(
      [text], in: text.space, store: &home.memoryStore, into: &memories.held)
    let id = memories.makeNumber()
    memories.offered.append(text)
    memories.writes[id] = done
    let write = ReplicaWrite(
      id: id, batch: parcel, isQuorum: level != .local, deadline: world.now + kind.timeout)
    world.plan(.event(.write(write)), for: node, at: world.now)
  }

  private func writeCard(
    of text: EncryptedContent, _ key: WriteKey, then next: @escaping (MemoryMetadata) -> Void
  ) {
    let card = MemoryMetadata(
      agent: WriteKind.writer, space: text.space, memory: text.memory, form: .fact,
      digest: text.digest, byteCount: UInt32(text.bytes.count))
    let announcement = world.nodes[node].memories?.core.announcement(
      of: key, in: text.space, by: WriteKind.writer)
    submit([announcement, .remember(card)].compactMap { $0.map(SwarmOperation.memory) }) {
      next(card)
    }
  }
}
