internal import Primitives
internal import Records
internal import Wire

extension SwarmOptionValue: ControlCoded {
  static var blank: Self { Self(.priority, 1) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(coder.choice(option, span), coder.number(value, span))
  }
}

extension SwarmCapacity: ControlCoded {
  static var blank: Self { Self() }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      memoryBytes: coder.number(memoryBytes, limit: SwarmOption.memoryBytes.range.upperBound, span),
      agents: coder.number(agents, limit: SwarmOption.maxAgents.range.upperBound, span))
  }
}

extension SwarmSettings: ControlCoded {
  static var blank: Self { Self(.development) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    var settings = self
    settings.environment = try coder.choice(environment, span)
    settings.isolation = try coder.choice(isolation, span)
    settings.controlBytes = try coder.number(controlBytes, span)
    for option in SwarmOption.allCases { settings[option] = try coder.number(self[option], span) }
    return settings
  }
}

extension SwarmPlan: ControlCoded {
  static var blank: Self { Self(.blank, .blank, adminDigest: .zero) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      coder.nested(genesis, span), coder.nested(settings, span),
      adminDigest: coder.digest(adminDigest, span), isOpen: coder.flag(isOpen, span))
  }
}

extension SwarmReplica: ControlCoded {
  static var blank: Self { Self(node: .blank, state: .active, since: 0) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      node: coder.node(node, span), state: coder.choice(state, span),
      since: coder.positive(since, span), hasConfirmed: coder.flag(hasConfirmed, span))
  }
}

extension Peering: ControlCoded {
  static var blank: Self { Self(with: 0) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      with: coder.number(other, span), send: coder.kinds(send, span),
      accept: coder.kinds(accept, span), agent: coder.id(orNone: agent, span))
  }
}

extension BudgetLoan: ControlCoded {
  static var blank: Self { Self(borrower: 0, amount: .blank, endMilliseconds: 0) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      borrower: coder.number(borrower, span), amount: coder.nested(amount, span),
      endMilliseconds: coder.number(endMilliseconds, span))
  }
}

extension SwarmRecord: ControlCoded {
  static var blank: Self {
    Self(
      number: 0, genesis: SwarmPlan.blank.genesis, settings: .blank, adminDigest: .zero, hosts: [],
      version: 0, scale: .blank, authors: [])
  }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      number: coder.positive(number, span), genesis: coder.nested(genesis, span),
      settings: coder.nested(settings, span), adminDigest: coder.digest(adminDigest, span),
      hosts: coder.list(hosts, limit: SwarmGenesis.hostsMax, bytesEach: 35, span),
      version: coder.number(version, span), scale: coder.nested(scale, span),
      scaledMilliseconds: coder.time(scaledMilliseconds, span),
      drainingMilliseconds: coder.flag(drainingMilliseconds != nil, span)
        ? coder.time(drainingMilliseconds ?? 0, span) : nil,
      peerings: coder.list(peerings, limit: ControlLimits.swarmsMax, bytesEach: 4, span),
      loans: coder.list(loans, limit: SwarmRecord.loansMax, bytesEach: 4, span),
      authors: coder.nodes(authors, span))
  }
}

extension MessageSpec: ControlCoded {
  static var blank: Self { Self(to: 0, .notify, body: []) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    var spec = try Self(
      to: coder.number(target, span), coder.choice(kind, span),
      body: coder.bytes(body, limit: Self.bodyBytesMax, span))
    spec.priority = try coder.byte(priority, span)
    try coder.require(spec.priority <= Self.priorityMax, .overLimit)
    spec.expiresSeconds = try coder.uint32(expiresSeconds, span)
    spec.attemptsMax = try coder.uint32(attemptsMax, span)
    spec.periodSeconds = try coder.uint32(periodSeconds, span)
    spec.amount = try coder.nested(amount, span)
    return spec
  }
}

extension QueuedMessage: ControlCoded {
  static var blank: Self {
    Self(id: 0, source: 0, spec: .blank, sentMilliseconds: 0, dueMilliseconds: 0)
  }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      id: coder.positive(id, span), source: coder.number(source, span),
      spec: coder.nested(spec, span), sentMilliseconds: coder.time(sentMilliseconds, span),
      state: coder.choice(state, span), dueMilliseconds: coder.number(dueMilliseconds, span),
      attempts: coder.uint32(attempts, span), token: coder.number(token, span),
      result: coder.bytes(result, limit: Self.resultBytesMax, span))
  }
}

extension SwarmCommand: ControlTagged {
  static var blank: Self { .update([]) }

  static let blanks = table([
    .update([]), .changeHost(.blank, .add), .confirm(.blank, version: 0),
    .terminate(isForced: false, at: 0), .setAdminDigest(.zero), .setPeering(.blank),
    .scale(.blank, at: 0), .enqueue(.blank, at: 0), .claim([], limit: 0, leaseSeconds: 0, at: 0),
    .settle(0, token: 0, .ack, result: [], at: 0),
    .cancelTermination(version: 0), .setReplicas(0), .requeue(0, .blank, sentAt: 0),
    .extend(0, token: 0, leaseSeconds: 0, at: 0), .revive(0, expiresSeconds: 0, at: 0),
    .cancel(0, at: 0),
  ])

  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
  {
    switch self {
    case .update(let changes):
      try (coder.byte(1, span), .update(coder.list(changes, limit: 16, bytesEach: 2, span)))
    case .changeHost(let node, let change):
      try (coder.byte(2, span), .changeHost(coder.node(node, span), coder.choice(change, span)))
    case .confirm(let node, let version):
      try (
        coder.byte(3, span), .confirm(coder.node(node, span), version: coder.number(version, span))
      )
    case .terminate(let isForced, let now):
      try (
        coder.byte(4, span),
        .terminate(isForced: coder.flag(isForced, span), at: coder.time(now, span))
      )
    case .setAdminDigest(let digest):
      try (coder.byte(5, span), .setAdminDigest(coder.digest(digest, span)))
    case .setPeering(let peering):
      try (coder.byte(6, span), .setPeering(coder.nested(peering, span)))
    case .scale(let scale, let now):
      try (coder.byte(7, span), .scale(coder.nested(scale, span), at: coder.time(now, span)))
    case .enqueue(let spec, let now):
      try (coder.byte(8, span), .enqueue(coder.nested(spec, span), at: coder.time(now, span)))
    case .claim(let kinds, let limit, let seconds, let now):
      try (
        coder.byte(9, span),
        .claim(
          coder.kinds(kinds, span), limit: coder.uint32(limit, span),
          leaseSeconds: coder.uint32(seconds, span), at: coder.time(now, span))
      )
    case .settle(let id, let token, let verdict, let result, let now):
      try (
        coder.byte(10, span),
        .settle(
          coder.number(id, span), token: coder.number(token, span), coder.choice(verdict, span),
          result: coder.bytes(result, limit: QueuedMessage.resultBytesMax, span),
          at: coder.time(now, span))
      )
    case .cancelTermination, .setReplicas, .requeue, .extend, .revive, .cancel:
      try taggedRecovery(by: &coder, span)
    }
  }

  private func taggedRecovery<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan)
    throws(Coder.Failure) -> (UInt8, Self)
  {
    switch self {
    case .cancelTermination(let version):
      try (coder.byte(11, span), .cancelTermination(version: coder.number(version, span)))
    case .setReplicas(let count):
      try (
        coder.byte(12, span),
        .setReplicas(coder.number(count, limit: UInt64(SwarmGenesis.hostsMax), span))
      )
    case .requeue(let id, let spec, let time):
      try (
        coder.byte(13, span),
        .requeue(coder.number(id, span), coder.nested(spec, span), sentAt: coder.time(time, span))
      )
    case .extend(let id, let token, let seconds, let now):
      try (
        coder.byte(14, span),
        .extend(
          coder.number(id, span), token: coder.number(token, span),
          leaseSeconds: coder.uint32(seconds, span), at: coder.time(now, span))
      )
    case .revive(let id, let seconds, let now):
      try (
        coder.byte(15, span),
        .revive(
          coder.number(id, span), expiresSeconds: coder.uint32(seconds, span),
          at: coder.time(now, span))
      )
    case .cancel(let id, let now):
      try (coder.byte(16, span), .cancel(coder.number(id, span), at: coder.time(now, span)))
    // open set: `tagged` passes no other case.
    default: preconditionFailure("\(self) is coded elsewhere")
    }
  }
}

extension ControlOperation {
  func taggedSwarms<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan)
    throws(Coder.Failure) -> (UInt8, Self)
  {
    switch self {
    case .createSwarm(let plan): try (coder.byte(32, span), .createSwarm(coder.nested(plan, span)))
    case .swarm(let number, let command):
      try (coder.byte(33, span), .swarm(coder.number(number, span), coder.nested(command, span)))
    case .inSwarm(let number, let operation):
      try (
        coder.byte(36, span), .inSwarm(coder.number(number, span), coder.scoped(operation, span))
      )
    case .expireSwarmTimers(let now):
      try (coder.byte(41, span), .expireSwarmTimers(at: coder.time(now, span)))
    // open set: `tagged` passes no other case.
    default: preconditionFailure("\(self) is coded elsewhere")
    }
  }
}

extension ControlCoder {
  /// Milliseconds since 1970, small enough that adding a duration cannot overflow.
  fileprivate mutating func time(_ value: UInt64, _ span: borrowing RawSpan) throws(Failure)
    -> UInt64
  { try number(value, limit: 1 << 48, span) }

  fileprivate mutating func kinds(_ kinds: [PeeringKind], _ span: borrowing RawSpan) throws(Failure)
    -> [PeeringKind]
  {
    let bits = try byte(kinds.reduce(0) { $0 | 1 << $1.rawValue }, span)
    try require(bits >> PeeringKind.allCases.count == 0, .unknownTag(bits))
    return PeeringKind.allCases.filter { bits >> $0.rawValue & 1 == 1 }
  }

  fileprivate mutating func nodes(_ nodes: [NodeID], _ span: borrowing RawSpan) throws(Failure)
    -> [NodeID]
  {
    var list: [NodeID] = []
    for index
      in 0..<(try count(
        nodes.count, limit: ControlLimits.membersMax, bytesEach: Digest.byteCount, span))
    {
      list.append(try node(nodes.isEmpty ? .blank : nodes[index], span))
    }
    return list
  }

  fileprivate mutating func scoped(_ operation: ControlOperation, _ span: borrowing RawSpan)
    throws(Failure) -> ControlOperation
  {
    // Checked before the recursion, whose depth a peer must not choose.
    if let tag = try peek(span), case .inSwarm? = ControlOperation.blanks[Int(tag)] {
      try reject(.notCanonical)
    }
    let operation = try nested(operation, span)
    try require(operation.isScopable, .invalid("an operation that is not allowed in a swarm"))
    return operation
  }
}
