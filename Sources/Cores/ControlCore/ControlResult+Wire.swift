extension ControlResult: ControlCoded {
  static var blank: Self { Self(revision: 0, outcome: .blank) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(revision: coder.number(revision, span), outcome: coder.nested(outcome, span))
  }
}

extension ControlOutcome: ControlTagged {
  static var blank: Self { .lockReleased }
  static let blanks = table([
    .lockReleased, .waitCancelled, .memberChanged, .settingChanged, .unchanged, .webhooksChanged,
    .put(created: 0, formerVersion: 0), .deleted(formerVersion: 0),
    .leaseGranted(.blank, ttlMilliseconds: 0),
    .leaseRenewed(.blank, ttlMilliseconds: 0, renewals: 0), .leaseEnded(.blank, keys: 0, locks: 0),
    .lockHeld(token: 0), .lockQueued(ahead: 0), .refused(.blank), .swarmsChanged,
  ])

  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
  {
    switch self {
    case .put(let created, let former):
      try (
        coder.byte(1, span),
        .put(created: coder.positive(created, span), formerVersion: coder.number(former, span))
      )
    case .deleted(let former):
      try (coder.byte(2, span), .deleted(formerVersion: coder.positive(former, span)))
    case .leaseGranted(let lease, let ttl):
      try (
        coder.byte(3, span),
        .leaseGranted(coder.nested(lease, span), ttlMilliseconds: coder.uint32(ttl, span))
      )
    case .leaseRenewed(let lease, let ttl, let renewals):
      try (
        coder.byte(4, span),
        .leaseRenewed(
          coder.nested(lease, span), ttlMilliseconds: coder.uint32(ttl, span),
          renewals: coder.number(renewals, span))
      )
    case .leaseEnded(let lease, let keys, let locks):
      try (
        coder.byte(5, span),
        .leaseEnded(
          coder.nested(lease, span), keys: coder.uint32(keys, span),
          locks: coder.uint32(locks, span))
      )
    case .lockHeld(let token):
      try (coder.byte(6, span), .lockHeld(token: coder.positive(token, span)))
    case .lockQueued(let ahead):
      try (coder.byte(7, span), .lockQueued(ahead: coder.uint32(ahead, span)))
    case .refused(let refusal): try (coder.byte(13, span), .refused(coder.nested(refusal, span)))
    case .lockReleased: try (coder.byte(8, span), self)
    case .waitCancelled: try (coder.byte(9, span), self)
    case .memberChanged: try (coder.byte(10, span), self)
    case .settingChanged: try (coder.byte(11, span), self)
    case .unchanged: try (coder.byte(12, span), self)
    case .webhooksChanged: try (coder.byte(20, span), self)
    case .swarmsChanged: try (coder.byte(32, span), self)
    }
  }
}

extension ControlRefusal: ControlTagged {
  static var blank: Self { .storeFull }
  static let blanks = table([
    .storeFull, .leaseUnknown, .tooManyLeases, .leaseFull, .tooManyWaiters, .notHolder,
    .memberRemoved, .tooManyMembers, .lastVoter, .settingOutOfRange, .idempotencyReused, .stale,
    .sessionExpired, .tooManyUnacknowledged, .leaseOutOfRange, .tooManyNames, .tooManyWebhooks,
    .notOwner, .suspended, .tooManySuspensions, .foreignLease, .leasedKey, .operatorKey,
    .conditionFailed(version: 0),
    .lockTaken(holder: .blank, token: 0), .staleToken(token: 0), .swarm(.unknownSwarm),
    .member(.unknown),
  ])

  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
  {
    switch self {
    case .conditionFailed(let version):
      try (coder.byte(1, span), .conditionFailed(version: coder.number(version, span)))
    case .lockTaken(let holder, let token):
      try (
        coder.byte(6, span),
        .lockTaken(holder: coder.nested(holder, span), token: coder.positive(token, span))
      )
    case .staleToken(let token):
      try (coder.byte(9, span), .staleToken(token: coder.positive(token, span)))
    case .storeFull: try (coder.byte(2, span), self)
    case .leaseUnknown: try (coder.byte(3, span), self)
    case .tooManyLeases: try (coder.byte(4, span), self)
    case .leaseFull: try (coder.byte(5, span), self)
    case .tooManyWaiters: try (coder.byte(7, span), self)
    case .notHolder: try (coder.byte(8, span), self)
    case .memberRemoved: try (coder.byte(10, span), self)
    case .tooManyMembers: try (coder.byte(11, span), self)
    case .lastVoter: try (coder.byte(12, span), self)
    case .settingOutOfRange: try (coder.byte(13, span), self)
    case .idempotencyReused: try (coder.byte(14, span), self)
    case .stale: try (coder.byte(15, span), self)
    case .sessionExpired: try (coder.byte(16, span), self)
    case .tooManyUnacknowledged: try (coder.byte(17, span), self)
    case .leaseOutOfRange: try (coder.byte(18, span), self)
    case .tooManyNames: try (coder.byte(19, span), self)
    case .tooManyWebhooks: try (coder.byte(20, span), self)
    case .swarm(let refusal): try (coder.byte(32, span), .swarm(coder.choice(refusal, span)))
    case .member(let refusal): try (coder.byte(96, span), .member(coder.choice(refusal, span)))
    case .notOwner: try (coder.byte(64, span), self)
    case .suspended: try (coder.byte(65, span), self)
    case .tooManySuspensions: try (coder.byte(66, span), self)
    case .foreignLease: try (coder.byte(67, span), self)
    case .leasedKey: try (coder.byte(68, span), self)
    case .operatorKey: try (coder.byte(69, span), self)
    }
  }
}
