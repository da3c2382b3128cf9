internal import Primitives
package import Records
package import Wire

/// Restores the state from an untrusted snapshot. Every invariant that later commands rely on is
/// validated, so they cannot distinguish an accepted state from a reachable one.
extension ControlState {
  /// Restores a state that reflects commands up to `index` at most; its history is empty.
  package init(
    snapshot bytes: [UInt8], through index: UInt64, bounds: ControlBounds = .standard,
    founders: [NodeID] = []
  ) throws(WireError) {
    try self.init(decoding: bytes, through: index, bounds: bounds, founders: founders)
    guard settings.areSupported else { throw .invalid("a setting that the protocol version lacks") }
  }

  /// Restores a cluster's state or a swarm's scope. A scope keeps the protocol version of its
  /// genesis while the cluster's version admits its commands, so it may have any setting.
  init(
    decoding bytes: [UInt8], through index: UInt64, bounds: ControlBounds, founders: [NodeID]
  ) throws(WireError) {
    self.init(bounds: bounds, founders: founders, protocolVersion: ProtocolVersion.latest)
    var cursor = WireCursor()
    let span = bytes.span.bytes
    let format = try cursor.readUInt8(span)
    guard (1...ControlState.membershipFormat).contains(format) else { throw .unknownTag(format) }
    appliedIndex = try cursor.readVariable(span, limit: index)
    revision = try cursor.readVariable(span, limit: appliedIndex)
    settings = try ControlSettings(from: span, at: &cursor)
    guard supports(format: format) else { throw .notCanonical }
    try readMembers(span, &cursor)
    try readLeases(span, &cursor)
    try readKeys(span, &cursor)
    try readLocks(span, &cursor)
    try readSessions(span, &cursor)
    try readIdempotency(span, &cursor)
    if format > 2 { try readWebhooks(span, &cursor) }
    if format > 3 { try readSuspensions(span, &cursor) }
    if format > 4 { try readSwarms(span, &cursor) }
    if format > 5 { try readRecovery(span, &cursor) }
    if format > 6 { try readMemberChanges(span, &cursor) }
    swarmsChanged = revision
    guard format == self.format else { throw .notCanonical }
    try cursor.expectEnd(span)
    try attachAll()
    history = EventHistory(floor: revision)
  }

  private mutating func readMembers(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) {
    let count = try cursor.readCount(
      span, limit: ControlLimits.membersMax, bytesEach: Digest.byteCount + 1)
    for _ in 0..<count {
      let member = try ControlMember(from: span, at: &cursor)
      try memberTable.expectAscending(member.node)
      memberTable.append(member.node, MemberRecord(role: member.role))
      if founders.contains(member.node) { voterCount -= 1 }
      if member.role == .voter { voterCount += 1 }
    }
  }

  private mutating func readLeases(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) {
    let count = try cursor.readCount(span, limit: bounds.leases, bytesEach: 3)
    for _ in 0..<count {
      let owner = try checked(owner: cursor.ownerPrefix(nil, span))
      let lease = try LeaseID(from: span, at: &cursor)
      let ttlMilliseconds = try cursor.uint32(0, span)
      let renewals = try cursor.readVariable(span)
      try leaseTable.expectAscending(lease)
      // Each renewal took a revision after the one that granted the lease.
      guard lease.value <= revision, renewals <= revision - lease.value,
        ControlLimits.leaseMilliseconds.contains(ttlMilliseconds)
      else { throw .invalid("a lease that cannot have been granted") }
      leaseTable.append(
        lease, LeaseRecord(ttlMilliseconds: ttlMilliseconds, renewals: renewals, owner: owner))
    }
  }

  private mutating func readKeys(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) {
    let count = try cursor.readCount(span, limit: bounds.keyCount, bytesEach: 6)
    for _ in 0..<count {
      let entry = try ControlEntry(from: span, at: &cursor)
      try keyTable.expectAscending(entry.key)
      guard entry.version <= revision else { throw .invalid("a key of a later revision") }
      try charge(entry.key.bytes.count + entry.value.count)
      keyTable.append(
        entry.key,
        KeyRecord(
          value: entry.value, version: entry.version, created: entry.created, lease: entry.lease,
          owner: try checked(owner: entry.owner)))
    }
  }

  private mutating func readLocks(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) {
    let count = try cursor.readCount(span, limit: bounds.locks, bytesEach: 5)
    for _ in 0..<count {
      let name = try ControlName(from: span, at: &cursor)
      let lock = try LockRecord(from: span, at: &cursor, format: format)
      try lockTable.expectAscending(name)
      guard lock.token <= revision, lock.token >= lock.holder.value,
        lock.hasValidWaits(at: revision)
      else { throw .invalid("a lock of another revision") }
      try charge(name.bytes.count)
      waiterCount += lock.waiters.count
      if waiterCount > bounds.waiters { throw .overLimit }
      lockTable.append(name, lock)
    }
  }

  private mutating func charge(_ bytes: Int) throws(WireError) {
    storeBytes += bytes
    if storeBytes > bounds.storeBytes { throw .overLimit }
  }

  private mutating func readSessions(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) {
    let evicted = try cursor.readVariable(span, limit: appliedIndex)
    sessionTable = SessionTable(evictedThrough: evicted)
    let count = try cursor.readCount(span, limit: bounds.sessions, bytesEach: 11)
    for _ in 0..<count {
      let number = try cursor.readUInt64(span)
      if number == 0 { throw .invalid("a session 0") }
      try sessionTable.sessions.expectAscending(number)
      var session = SessionTable.Session(
        lastUsed: try cursor.readVariable(span, limit: appliedIndex),
        acknowledgedBelow: try cursor.readVariable(span))
      let resultCount = try cursor.readCount(
        span, limit: bounds.resultsPerSession, bytesEach: 3)
      for _ in 0..<resultCount {
        let sequence = try cursor.positive(0, span)
        guard sequence >= session.acknowledgedBelow else {
          throw .invalid("a result that is acknowledged")
        }
        try session.results.expectAscending(sequence)
        session.results.append(sequence, try readResult(span, &cursor))
      }
      sessionTable.append(number, session)
      if sessionTable.resultCount > bounds.results { throw .overLimit }
    }
  }

  private mutating func readIdempotency(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) {
    let count = try cursor.readCount(span, limit: idempotencyKeysMax, bytesEach: 50)
    var last: UInt64 = 0
    for _ in 0..<count {
      let name = try cursor.readIdentifier(span, of: ControlIdempotency.self)
      if idempotencyTable[name] != nil { throw .notCanonical }
      let operation = try cursor.readDigest(span)
      let index = format > 1 ? try cursor.readVariable(span, limit: appliedIndex) : 0
      guard index >= last else { throw .invalid("names out of their order") }
      last = index
      idempotencyTable.insert(
        name, operation: operation, result: try readResult(span, &cursor), index: index)
    }
  }

  private mutating func readWebhooks(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) {
    let count = try cursor.readCount(span, limit: bounds.webhooks, bytesEach: 60)
    var counts: [AgentID?: Int] = [:]
    for _ in 0..<count {
      let webhook = try Webhook(from: span, at: &cursor)
      try webhookTable.expectAscending(webhook.spec.id)
      // The progress is not checked: it is whatever the delivering node has reported.
      guard max(webhook.version, webhook.redeliveryRequested) <= revision else {
        throw .invalid("a webhook of a later revision")
      }
      counts[webhook.spec.owner, default: 0] += 1
      if counts[webhook.spec.owner, default: 0] > bounds.webhooksPerOwner { throw .overLimit }
      webhookTable.append(webhook.spec.id, webhook)
    }
    webhooksChanged = revision
  }

  private mutating func readSuspensions(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) {
    let count = try cursor.readCount(span, limit: bounds.suspensions, bytesEach: AgentID.byteCount)
    for _ in 0..<count {
      let agent: AgentID = try cursor.readIdentifier(span)
      try suspensions.expectAscending(agent)
      suspensions.append(agent, ())
    }
  }

  private func checked(owner: AgentID?) throws(WireError) -> AgentID? {
    guard owner == nil || supportsAccessControl else {
      throw .invalid("an owner that the protocol version lacks")
    }
    return owner
  }

  private func readResult(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) -> ControlResult {
    let result = try ControlResult(from: span, at: &cursor)
    if result.revision > revision { throw .invalid("a result of a later revision") }
    return result
  }

  /// Attaches keys and locks to their leases, which must exist and not be full.
  private mutating func attachAll() throws(WireError) {
    var all: [Attachment] = []
    for (key, record) in keyTable {
      if let lease = record.lease { all.append(Attachment(lease: lease, kind: .key, name: key)) }
    }
    for (name, record) in lockTable {
      all.append(Attachment(lease: record.holder, kind: .lock, name: name))
      for waiter in record.waiters {
        all.append(Attachment(lease: waiter.lease, kind: .lock, name: name))
      }
    }
    all.sort()
    for attachment in all {
      // Also rejects a lease that waits twice, or for a lock that it holds.
      try attachments.expectAscending(attachment)
      if let refusal = attachmentRefusal(attachment.lease) {
        throw refusal == .leaseUnknown ? .invalid("a lease that does not exist") : .overLimit
      }
      attachments.append(attachment, ())
      leaseTable[leaseTable.search(attachment.lease)].attachmentCount += 1
    }
  }
}

extension ChunkedMap {
  /// Throws unless `key` is greater than all existing keys.
  func expectAscending(_ key: Key) throws(WireError) {
    if let last, !(last.key < key) { throw .notCanonical }
  }
}
