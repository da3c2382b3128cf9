internal import Primitives
internal import Records
internal import Wire

extension ControlOperation: ControlTagged {
  static var blank: Self { .pruneIdempotency(through: 0) }
  static let blanks = table([
    .pruneIdempotency(through: 0), .put(key: .blank, value: []), .delete(key: .blank),
    .grantLease(ttlMilliseconds: 0), .renewLease(.blank), .revokeLease(.blank),
    .expireLease(.blank, renewals: 0), .acquireLock(name: .blank, lease: .blank, wait: false),
    .cancelWait(name: .blank, lease: .blank), .releaseLock(name: .blank, lease: .blank),
    .setMember(.blank, role: .voter), .removeMember(.blank), .restoreMember(.blank, role: .voter),
    .setSetting(.rules, value: 0),
    .awaitLock(
      name: .blank, lease: .blank, milliseconds: ControlLimits.waitMilliseconds.lowerBound),
    .endWait(name: .blank, lease: .blank, wait: 0, isAbandoned: false),
    .setWebhook(.blank, after: ""), .deleteWebhook(.blank, by: nil), .updateWebhooks([]),
    .setBackupRecipients([]), .setSuspension(.blank, isSuspended: false),
    .asAgent(.blank, .renewLease(.blank)), .createSwarm(.blank), .swarm(0, .blank),
    .inSwarm(0, .renewLease(.blank)), .expireSwarmTimers(at: 0), .member(.blank),
  ])

  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
  {
    switch self {
    case .put(let key, let value, let condition, let lease):
      try (
        coder.byte(1, span),
        .put(
          key: coder.nested(key, span), value: coder.keyValue(value, span),
          condition: coder.nested(condition, span), lease: coder.lease(orNone: lease, span))
      )
    case .delete(let key, let version):
      try (
        coder.byte(2, span),
        .delete(key: coder.nested(key, span), version: coder.number(orNone: version, span))
      )
    case .grantLease(let ttl):
      try (coder.byte(3, span), .grantLease(ttlMilliseconds: coder.uint32(ttl, span)))
    case .renewLease(let lease): try (coder.byte(4, span), .renewLease(coder.nested(lease, span)))
    case .revokeLease(let lease): try (coder.byte(5, span), .revokeLease(coder.nested(lease, span)))
    case .expireLease(let lease, let renewals):
      try (
        coder.byte(6, span),
        .expireLease(coder.nested(lease, span), renewals: coder.number(renewals, span))
      )
    case .pruneIdempotency(let index):
      try (coder.byte(16, span), .pruneIdempotency(through: coder.number(index, span)))
    case .asAgent(let agent, let operation):
      try (coder.byte(65, span), .asAgent(coder.id(agent, span), coder.delegated(operation, span)))
    case .member(let command): try (coder.byte(96, span), .member(coder.nested(command, span)))
    case .acquireLock, .cancelWait, .releaseLock, .awaitLock, .endWait:
      try taggedLock(by: &coder, span)
    case .createSwarm, .swarm, .inSwarm, .expireSwarmTimers: try taggedSwarms(by: &coder, span)
    case .setMember, .removeMember, .restoreMember, .setSetting, .setWebhook, .deleteWebhook,
      .updateWebhooks, .setBackupRecipients, .setSuspension:
      try taggedConfiguration(by: &coder, span)
    }
  }

  private func taggedLock<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan)
    throws(Coder.Failure) -> (UInt8, Self)
  {
    switch self {
    case .acquireLock(let name, let lease, let wait):
      try (
        coder.byte(7, span),
        .acquireLock(
          name: coder.nested(name, span), lease: coder.nested(lease, span),
          wait: coder.flag(wait, span))
      )
    case .cancelWait(let name, let lease):
      try (
        coder.byte(8, span),
        .cancelWait(name: coder.nested(name, span), lease: coder.nested(lease, span))
      )
    case .releaseLock(let name, let lease, let token):
      try (
        coder.byte(9, span),
        .releaseLock(
          name: coder.nested(name, span), lease: coder.nested(lease, span),
          token: coder.number(orNone: token, span))
      )
    case .awaitLock(let name, let lease, let wait):
      try (
        coder.byte(14, span),
        .awaitLock(
          name: coder.nested(name, span), lease: coder.nested(lease, span),
          milliseconds: coder.wait(wait, span))
      )
    case .endWait(let name, let lease, let wait, let isAbandoned):
      try (
        coder.byte(15, span),
        .endWait(
          name: coder.nested(name, span), lease: coder.nested(lease, span),
          wait: coder.positive(wait, span), isAbandoned: coder.flag(isAbandoned, span))
      )
    // open set: `tagged` passes no other case.
    default: preconditionFailure("\(self) is coded elsewhere")
    }
  }

  private func taggedConfiguration<Coder: ControlCoder>(
    by coder: inout Coder, _ span: borrowing RawSpan
  ) throws(Coder.Failure) -> (UInt8, Self) {
    switch self {
    case .setMember(let node, let role):
      try (coder.byte(10, span), .setMember(coder.node(node, span), role: coder.choice(role, span)))
    case .removeMember(let node): try (coder.byte(11, span), .removeMember(coder.node(node, span)))
    case .restoreMember(let node, let role):
      try (
        coder.byte(12, span), .restoreMember(coder.node(node, span), role: coder.choice(role, span))
      )
    case .setSetting(let setting, let value):
      try (
        coder.byte(13, span),
        .setSetting(coder.choice(setting, span), value: coder.number(value, span))
      )
    case .setWebhook(let terms, let cursor):
      try (
        coder.byte(20, span),
        .setWebhook(
          coder.nested(terms, span),
          after: coder.asciiString(cursor, limit: ControlLimits.webhookCursorBytes, span))
      )
    case .deleteWebhook(let webhook, let owner):
      try (
        coder.byte(21, span),
        .deleteWebhook(coder.id(webhook, span), by: coder.id(orNone: owner, span))
      )
    case .updateWebhooks(let updates):
      try (
        coder.byte(22, span),
        .updateWebhooks(
          coder.list(updates, limit: ControlLimits.webhookUpdatesMax, bytesEach: 18, span))
      )
    case .setBackupRecipients(let keys):
      try (coder.byte(28, span), .setBackupRecipients(coder.recipients(keys, span)))
    case .setSuspension(let agent, let isSuspended):
      try (
        coder.byte(64, span),
        .setSuspension(coder.id(agent, span), isSuspended: coder.flag(isSuspended, span))
      )
    // open set: `tagged` passes no other case.
    default: preconditionFailure("\(self) is coded elsewhere")
    }
  }
}

/// Version 0 means that the key is absent, and is encoded as `mustBeAbsent`.
extension ControlCondition: ControlTagged {
  static var blank: Self { .none }
  static let blanks = table([
    .none, .mustBeAbsent, .version(1),
  ])

  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
  {
    switch self {
    case .none: try (coder.byte(0, span), self)
    case .mustBeAbsent, .version(0): try (coder.byte(1, span), .mustBeAbsent)
    case .version(let version): try (coder.byte(2, span), .version(coder.positive(version, span)))
    }
  }
}

extension NodeID {
  static var blank: NodeID { NodeID(key: .zero) }
}

extension ControlCoder {
  mutating func keyValue(_ value: [UInt8], _ span: borrowing RawSpan) throws(Failure) -> [UInt8] {
    precondition(value.count <= ControlLimits.valueBytesMax, "a value of \(value.count) bytes")
    return try bytes(value, limit: ControlLimits.valueBytesMax, span)
  }

  /// The milliseconds that a lease waits for a lock.
  fileprivate mutating func wait(_ value: UInt32, _ span: borrowing RawSpan) throws(Failure)
    -> UInt32
  {
    precondition(ControlLimits.waitMilliseconds.contains(value), "\(value) ms")
    let value = try uint32(value, span)
    try require(ControlLimits.waitMilliseconds.contains(value), .overLimit)
    return value
  }

  /// The operation within `asAgent`.
  fileprivate mutating func delegated(_ operation: ControlOperation, _ span: borrowing RawSpan)
    throws(Failure) -> ControlOperation
  {
    precondition(operation.subjects != nil, "no agent has \(operation)")
    // Checked before the recursion, whose depth a peer must not choose.
    if let tag = try peek(span), let blank = ControlOperation.blanks[Int(tag)],
      blank != blank.unwrapped
    {
      try reject(.notCanonical)
    }
    let operation = try nested(operation, span)
    try require(operation.subjects != nil, .invalid("an operation that agents cannot submit"))
    return operation
  }
}
