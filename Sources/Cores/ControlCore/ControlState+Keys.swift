internal import Primitives
internal import Records

extension ControlState {
  /// Writes a key. It keeps its owner, unless the writer `takesOver`.
  mutating func put(
    _ key: ControlName, _ value: [UInt8], _ condition: ControlCondition, _ lease: LeaseID?,
    by agent: AgentID?, takesOver: Bool
  ) -> ControlOutcome {
    precondition(value.count <= ControlLimits.valueBytesMax, "a value of \(value.count) bytes")
    let position = keyTable.search(key)
    let previous = position.isFound ? keyTable[position] : nil
    guard condition.holds(for: previous?.version ?? 0) else {
      return .refused(.conditionFailed(version: previous?.version ?? 0))
    }
    if let lease, lease != previous?.lease, let refusal = attachmentRefusal(lease) {
      return .refused(refusal)
    }
    let growth = value.count - (previous?.value.count ?? -key.bytes.count)
    guard storeBytes + growth <= bounds.storeBytes,
      position.isFound || keyTable.count < bounds.keyCount
    else { return .refused(.storeFull) }

    let version = advance()
    let created = previous?.created ?? version
    storeBytes += growth
    if lease != previous?.lease {
      if let old = previous?.lease { detach(old, .key, key) }
      if let lease { attach(lease, .key, key) }
    }
    let owner = previous == nil || takesOver ? agent : previous?.owner
    let record = KeyRecord(
      value: value, version: version, created: created, lease: lease, owner: owner)
    if position.isFound {
      keyTable[position] = record
    } else {
      keyTable.insert(key, record, at: position)
    }
    history.append(
      .put(key: key, value: value, created: created, lease: lease, owner: owner), revision: version)
    return .put(created: created, formerVersion: previous?.version ?? 0)
  }

  mutating func delete(_ key: ControlName, _ version: UInt64?) -> ControlOutcome {
    let position = keyTable.search(key)
    let current = position.isFound ? keyTable[position].version : 0
    if let version, version != current { return .refused(.conditionFailed(version: current)) }
    if !position.isFound { return .unchanged }
    advance()
    let record = keyTable.remove(at: position)
    if let lease = record.lease { detach(lease, .key, key) }
    recordDeletion(key, record)
    return .deleted(formerVersion: record.version)
  }

  /// Updates the byte count and records the event for a deleted key.
  mutating func recordDeletion(_ key: ControlName, _ record: KeyRecord) {
    storeBytes -= key.bytes.count + record.value.count
    history.append(.deleted(key: key, formerVersion: record.version), revision: revision)
  }
}

extension ControlCondition {
  /// Whether a key with this version satisfies the condition. An absent key has version 0.
  func holds(for version: UInt64) -> Bool {
    switch self {
    case .none: true
    case .mustBeAbsent: version == 0
    case .version(let expected): version == expected
    }
  }
}
