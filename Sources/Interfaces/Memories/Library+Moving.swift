internal import Crypto
internal import MemoryCore
internal import MemoryStorage
internal import OperationCore
package import Primitives
package import Records

/// Moving: every holder of a space gets its keys and texts, and who is none lets them go.
extension Library {
  /// Facts that one call of `lookThrough` looks at.
  private static let looksMax = 4_096

  /// Goes by other members from now on.
  package func follow(_ holders: Holders) throws {
    if holders == self.holders { return }
    self.holders = holders
    // What this node is to hold now it may never have had: everything is looked through again.
    try store.note(MemoryStore.Place(row: 0, mark: []), missing: [])
    chores.unchecked = Set(directory.spaces)
  }

  /// The nodes that hold a space, the first one first.
  package func holders(of space: SpaceID) -> [NodeID] {
    let description = directory.space(space)?.description
    let nodes = holders.nodes.map { entry in
      PlacedNode(node: entry.node, labels: entry.lanes.flatMap { directory.labels(of: $0) })
    }
    return Placement.holders(
      of: space, label: description?.label ?? "", count: Int(description?.holders ?? 0),
      among: nodes)
  }

  func holds(_ space: SpaceID) -> Bool { holders(of: space).contains(holders.own) }

  // MARK: What is lacking

  /// Looks through the next facts for texts that should be here and are not; true when there are
  /// more.
  package func lookThrough() throws -> Bool {
    var place = try store.place() ?? MemoryStore.Place(row: 0, mark: [])
    if place.row > 0 {
      // The rows may have been made anew since, in another order.
      let last = try facts.facts(
        in: LiveTables.memoryFactSchema, after: place.row - 1, limit: 1
      ).first
      if last?.row != place.row || last?.fact.mark != place.mark {
        place = MemoryStore.Place(row: 0, mark: [])
      }
    }
    let found = try facts.facts(
      in: LiveTables.memoryFactSchema, after: place.row, limit: Library.looksMax)
    guard let last = found.last else { return false }
    var missing: [(memory: MemoryID, space: SpaceID)] = []
    var gone: [MemoryID] = []
    var ending: [(memory: MemoryID, milliseconds: UInt64)] = []
    var isHeld: [SpaceID: Bool] = [:]
    for (_, fact) in found {
      switch fact.content {
      case .remember(let card)?:
        let holds = isHeld[card.space] ?? holds(card.space)
        isHeld[card.space] = holds
        guard holds, !directory.isForgotten(card.space) else { continue }
        if card.expiresMilliseconds > 0 {
          ending.append((card.memory, card.expiresMilliseconds))
          if card.expiresMilliseconds + Library.endedMilliseconds <= now { continue }
        }
        if try store.text(of: card.memory)?.digest != card.digest {
          missing.append((card.memory, card.space))
        }
      case .forget(let forgetting)?:
        guard let memory = forgetting.memory, !directory.isForgotten(forgetting.space),
          try contents(of: forgetting.space).memory(memory)?.isForgotten ?? false
        else { continue }
        gone.append(memory)
      case .describe?, .admit?, .use?, .link?, .observe?, .label?, .erase?, .support?, .restore?,
        nil:
        break
      }
    }
    try store.drop(gone)
    if !gone.isEmpty { try store.emptyLogs() }
    missing.removeAll { gone.contains($0.memory) }
    try store.note(
      MemoryStore.Place(row: last.row, mark: last.fact.mark), missing: missing, ending: ending)
    return found.count == Library.looksMax
  }

  /// Deletes texts of memories that have ended; true when there are more.
  package func dropEnded() throws -> Bool {
    guard now > Library.endedMilliseconds else { return false }
    return try store.dropEnded(before: now - Library.endedMilliseconds, limit: Wants.countMax)
  }

  /// Some of what this node lacks of spaces that it holds.
  package func wants(after last: MemoryID?) throws -> Wants {
    var wants = Wants()
    try checkSpaces()
    for space in chores.keyless.sorted().prefix(Wants.countMax) {
      if try holds(space) && lacksKeys(space) {
        wants.keys.append(space)
      } else {
        chores.keyless.remove(space)
      }
    }
    for entry in try store.missing(after: last, limit: Wants.countMax) {
      // Who holds it may have changed since, and it may have been forgotten before it came.
      if holds(entry.space), !directory.isForgotten(entry.space),
        try contents(of: entry.space).memory(entry.memory).map(isGone) == false
      {
        wants.texts.append(entry.memory)
      } else {
        try store.drop([entry.memory])
      }
    }
    return wants
  }

  /// How many texts this node lacks.
  package func missingCount() throws -> Int { try store.missingCount() }

  // MARK: Giving and taking

  /// What another node wants, as far as it is here, fits one parcel, and is the other's to hold.
  package func parcel(for wants: Wants, from node: NodeID) throws -> Parcel {
    var parcel = Parcel()
    for space in wants.keys
    where parcel.keys.count < Wants.countMax && holders(of: space).contains(node) {
      parcel.keys += try store.secrets(of: space).map { Parcel.Key(space: space, seed: $0.seed) }
    }
    var byteCount = 0
    for memory in wants.texts {
      guard byteCount < Parcel.textBytesMax else { break }
      guard let text = try store.text(of: memory), holders(of: text.space).contains(node) else {
        continue
      }
      byteCount += text.bytes.count
      parcel.texts.append(text)
    }
    return parcel
  }

  /// What other holders are to have of a parcel: each what is of its spaces, and nothing else.
  package func shares(of parcel: Parcel) -> SortedMap<NodeID, Parcel> {
    var shares = SortedMap<NodeID, Parcel>()
    for key in parcel.keys {
      for node in holders(of: key.space) { shares[node, default: Parcel()].keys.append(key) }
    }
    for text in parcel.texts {
      for node in holders(of: text.space) { shares[node, default: Parcel()].texts.append(text) }
    }
    shares[holders.own] = nil
    return shares
  }

  /// Keeps what came from another node, and says whether any of it is new. Texts of which the cards
  /// say something else are refused.
  @discardableResult
  package func take(_ parcel: Parcel) throws -> Bool {
    try follow()
    var secrets: [(secret: SpaceSecret, space: SpaceID)] = []
    for key in parcel.keys where !directory.isForgotten(key.space) {
      chores.unchecked.insert(key.space)
      if try store.secrets(of: key.space).contains(where: { $0.seed == key.seed }) { continue }
      secrets.append((SpaceSecret(seed: key.seed), key.space))
      close(key.space)
    }
    try store.keep(secrets)
    var texts: [SealedText] = []
    for text in parcel.texts where !directory.isForgotten(text.space) {
      let card = try contents(of: text.space).memory(text.memory)
      guard card.map({ $0.card.digest == text.digest && !isGone($0) }) ?? true else { continue }
      let known = try store.text(of: text.memory)
      if known == text { continue }
      // One that came before with other bytes, from whoever was wrong, makes room.
      if known != nil { try store.drop([text.memory]) }
      texts.append(text)
      chores.unchecked.insert(text.space)
    }
    try store.keep(texts)
    for text in texts { try refresh(text.memory, in: text.space) }
    return !secrets.isEmpty || !texts.isEmpty
  }

  /// Texts and keys of a space that others are to hold in the place of this node, with those nodes;
  /// `nil` when there is none.
  package func surplus() throws -> (space: SpaceID, parcel: Parcel, holders: [NodeID])? {
    let order = chores.foreign.sorted()
    // One whose holders are away keeps the others from nothing.
    let next = order.filter { space in chores.lastForeign.map { $0 < space } ?? true }
    for space in next + order {
      guard directory.space(space) != nil, !holds(space) else {
        chores.foreign.remove(space)
        continue
      }
      chores.lastForeign = space
      var parcel = Parcel()
      parcel.keys = try store.secrets(of: space).map { Parcel.Key(space: space, seed: $0.seed) }
      var byteCount = 0
      for memory in try store.memories(of: space, limit: Wants.countMax) {
        guard byteCount < Parcel.textBytesMax, let text = try store.text(of: memory) else { break }
        byteCount += text.bytes.count
        parcel.texts.append(text)
      }
      if parcel.isEmpty {
        chores.foreign.remove(space)
        continue
      }
      return (space, parcel, holders(of: space))
    }
    return nil
  }

  /// Lets go of texts that all holders of their space have; with the last one its keys go, too.
  package func letGo(_ parcel: Parcel, of space: SpaceID) throws {
    guard !holds(space) else { return }
    try store.drop(parcel.texts.map(\.memory))
    if try store.memories(of: space, limit: 1).isEmpty { _ = try store.erase(space) }
    close(space)
  }

  // MARK: Erasing

  /// Destroys keys and texts of the spaces that are forgotten, and gives those of which the lanes
  /// do not say yet that nothing is left here.
  package func eraseForgotten(sayingIn lane: LaneID?) throws -> [SpaceID] {
    try follow()
    var unsaid: [SpaceID] = []
    for space in chores.forgotten.sorted() {
      if !chores.erased.contains(space) {
        _ = try store.erase(space)
        // Only now: one that fails is tried again before anybody hears of it.
        chores.erased.insert(space)
      }
      if lane.map(directory.erasures(of: space).contains) ?? true {
        chores.forgotten.remove(space)
      } else {
        unsaid.append(space)
      }
    }
    return unsaid
  }
}

extension StoredFact {
  /// What tells its row from another one in its place.
  fileprivate var mark: [UInt8] { Blake2b.hash(operation, .memoryBody).bytes }
}
