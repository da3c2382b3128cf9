internal import Records

/// The rules under which stored Raft logs were applied, and stored snapshots were written.
extension ControlState {
  /// Creates the stand-in for a state that is missing: it is empty, and at the first version.
  package init() { self.init(protocolVersion: ProtocolVersion.initial) }

  /// Whether idempotency keys are retained until a command expires them.
  var retainsIdempotencyKeys: Bool { settings.protocolVersion >= 2 }

  var idempotencyKeysMax: Int {
    retainsIdempotencyKeys ? bounds.idempotencyKeys : bounds.legacyIdempotencyKeys
  }

  /// Whether keys and leases have owners, and agents can be suspended.
  var supportsAccessControl: Bool { settings.protocolVersion >= 7 }

  /// Whether there are queue quotas, tombstones, intended sizes and concurrent evictions.
  package var supportsRecovery: Bool { settings.protocolVersion >= 8 }

  /// Whether placement avoids members behind NAT.
  var avoidsMembersBehindNAT: Bool { settings.protocolVersion >= 9 }

  /// The snapshot format of a state without any optional section.
  var lowestFormat: UInt8 { retainsIdempotencyKeys ? 2 : 1 }

  /// Whether a snapshot under the active protocol version can have a format.
  func supports(format: UInt8) -> Bool {
    if format <= 2 { return format == lowestFormat }
    return format == 3 ? settings.protocolVersion >= 5 : supportsAccessControl
  }

  /// Whether release 0.9 applied an operation under the active version, although it requires a
  /// later one. A replay of its log must agree.
  func wasAppliedEarly(_ operation: ControlOperation) -> Bool {
    guard case .inSwarm(_, .setSetting(.retentionScope, _)) = operation else { return false }
    return settings.protocolVersion >= 7
  }
}

extension ControlSettings {
  /// Whether the state machine protects leases and the operator's keys whatever the setting `keys`
  /// says, and a key becomes the operator's when the operator writes it.
  package var protectsOwners: Bool { protocolVersion >= 10 }

  /// Turns on `matching` for a swarm that is created under version 9, as release 0.10 does.
  mutating func adoptEarlierDefaults(ofVersion version: UInt64) {
    if version == 9 { self[.matching] = 1 }
  }

  /// Does the same for a cluster whose genesis names no version: it goes from the first one
  /// straight to that of its nodes.
  mutating func adoptEarlierDefaults(risingTo version: UInt64) {
    if protocolVersion == ProtocolVersion.initial { adoptEarlierDefaults(ofVersion: version) }
  }
}
