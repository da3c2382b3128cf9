internal import Records
internal import Primitives

internal import Wire

/// A swarm's *scope*: its keys, leases, locks, webhooks, suspensions and access settings.
///
/// A scope is a nested `ControlState`, so that no command or query can reach beyond it. It shares
/// the cluster's revision counter, which makes lease IDs unique across scopes.
extension ControlState {
  /// The sum of the swarms' quotas.
  var scopeQuota: UInt64 { swarmTable.reduce(0) { $0 + $1.value.settings.controlBytes } }

  func newScope(for plan: SwarmPlan) -> ControlState {
    var scope = ControlState(
      bounds: ControlBounds(of: plan.settings), protocolVersion: plan.genesis.protocolVersion)
    for setting in [ControlSetting.registration, .reads] {
      scope.settings[setting] = plan.isOpen ? 0 : 1
    }
    return scope
  }

  /// Returns a scope as of the latest revision. A removed swarm's scope is empty and closed.
  package func scope(_ number: SwarmNumber) -> ControlState {
    var scope = scopes[number] ?? newScope(for: .blank)
    var merged = settings
    for setting in ControlSetting.perSwarm { merged[setting] = scope.settings[setting] }
    (scope.revision, scope.appliedIndex, scope.settings) = (revision, appliedIndex, merged)
    return scope
  }

  mutating func execute(
    _ operation: ControlOperation, in number: SwarmNumber, _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    // Moved out of the map, so that its tables mutate in place.
    guard var scope = scopes.removeValue(forKey: number) else {
      return .refused(.swarm(.unknownSwarm))
    }
    (scope.revision, scope.appliedIndex) = (revision, appliedIndex)
    let result = scope.execute(operation, protectsOwners: settings.protectsOwners, &notices)
    (revision, scopes[number]) = (result.revision, scope)
    if result.outcome == .settingChanged { swarmsChanged = revision }
    return result.outcome
  }

  /// Routes an operation to the scope that contains a lease.
  package func routed(_ operation: ControlOperation, toScopeOf lease: LeaseID)
    -> ControlOperation
  {
    scopes.first(where: { $0.value.leaseTable.contains(lease) }).map { .inSwarm($0.key, operation) }
      ?? operation
  }

  // MARK: Snapshots

  func writeSwarms(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(swarmTable.count))
    for ((_, swarm), (_, scope)) in zip(swarmTable, scopes) {
      swarm.encode(into: &writer)
      writer.writeBytes(scope.snapshotBytes)
    }
    writer.writeVariable(UInt64(queue.messages.count))
    for (_, message) in queue.messages { message.encode(into: &writer) }
  }

  mutating func readSwarms(_ span: borrowing RawSpan, _ cursor: inout WireCursor) throws(WireError)
  {
    for _ in 0..<(try cursor.readCount(span, limit: ControlLimits.swarmsMax)) {
      let swarm = try SwarmRecord(from: span, at: &cursor)
      try swarmTable.expectAscending(swarm.number)
      let bytes = try cursor.readBytes(span, limit: span.byteCount)
      let format = bytes.first ?? 0
      // The format is checked before the recursion, whose depth a peer must not choose.
      guard swarm.isValid(at: revision), self.swarm(named: swarm.name) == nil,
        format < ControlState.swarmsFormat
      else { throw .invalid("an unsound swarm") }
      let scope = try ControlState(
        decoding: bytes, through: appliedIndex, bounds: ControlBounds(of: swarm.settings),
        founders: [])
      guard scope.revision <= revision,
        scope.settings.protocolVersion == swarm.genesis.protocolVersion
      else {
        throw .invalid("an unsound scope")
      }
      (swarmTable[swarm.number], scopes[swarm.number]) = (swarm, scope)
    }
    for _ in 0..<(try cursor.readCount(span, limit: bounds.queueBytes, bytesEach: 16)) {
      let message = try QueuedMessage(from: span, at: &cursor)
      try queue.messages.expectAscending(message.id)
      queue[message.id] = message
    }
    if swarmBoundsViolation != nil { throw .overLimit }
  }

  func writeRecovery(into writer: inout WireWriter) {
    for (_, swarm) in swarmTable { writer.writeVariable(UInt64(swarm.replicas)) }
    writer.writeVariable(UInt64(tombstones.count))
    for swarm in tombstones { writer.write(swarm.identifier) }
  }

  mutating func readRecovery(_ span: borrowing RawSpan, _ cursor: inout WireCursor)
    throws(WireError)
  {
    guard supportsRecovery else { throw .notCanonical }
    for var swarm in swarms {
      swarm.replicas = Int(try cursor.readVariable(span, limit: UInt64(SwarmGenesis.hostsMax)))
      swarmTable[swarm.number] = swarm
    }
    for _ in 0..<(try cursor.readCount(span, limit: ControlState.tombstonesMax)) {
      tombstones.append(SwarmID(identifier: try cursor.readIdentifier(span)))
    }
  }

  private var swarmBoundsViolation: String? {
    if scopeQuota > bounds.scopeBytes || queue.byteCount > bounds.queueBytes { return "4: swarms" }
    let stray = queue.messages.first(where: {
      max($0.key, $0.value.token) > revision || !swarmTable.contains($0.value.spec.target)
    })
    return stray.map { "8: message \($0.key)" }
  }

  var swarmViolation: String? {
    guard swarmTable.map(\.key) == scopes.map(\.key) else { return "8: scopes" }
    for (number, swarm) in swarmTable {
      guard swarm.isValid(at: revision) else { return "8: swarm \(swarm.name)" }
      if let violation = scopes[number]?.brokenInvariant { return "\(violation) in \(swarm.name)" }
    }
    return swarmBoundsViolation
  }
}

extension ControlBounds {
  /// Creates the bounds of a swarm's scope.
  fileprivate init(of settings: SwarmSettings) {
    self.init()
    storeBytes = Int(settings.controlBytes)
    keyCount = storeBytes / 64
    (leases, locks, waiters, webhooks, suspensions) = (1_000, 1_000, 2_000, 64, 10_000)
    (historyEvents, historyBytes) = (8_192, 1 << 20)
  }
}
