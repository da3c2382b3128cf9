package import Primitives
package import Records

/// A read of the control state. A `limit` is clamped to `1...ControlLimits.responseEntriesMax`.
package enum ControlQuery: Hashable, Sendable {
  /// One key.
  case get(key: ControlName)
  /// Keys that start with `prefix`, in byte order, following the cursor `after`.
  case list(prefix: [UInt8], after: ControlName? = nil, limit: Int = 1_000)
  /// One lease.
  case lease(LeaseID)
  /// Leases in id order, following the cursor `after`.
  case leases(after: LeaseID? = nil, limit: Int = 1_000)
  /// One lock.
  case lock(name: ControlName)
  /// Locks, filtered and paged like keys.
  case locks(prefix: [UInt8], after: ControlName? = nil, limit: Int = 1_000)
  /// All members, removed ones included.
  case members
  /// All settings.
  case settings
  /// One webhook.
  case webhook(WebhookID)
  /// One agent's webhooks, or all, in id order, following the cursor `after`.
  case webhooks(of: AgentID?, after: WebhookID? = nil, limit: Int = 1_000)
}

/// The result of a query as of one revision.
package struct ControlQueryResult: Hashable, Sendable {
  /// The latest revision.
  package let revision: UInt64
  package let content: Content

  /// The requested data.
  package enum Content: Hashable, Sendable {
    /// The key; `nil`: there is none.
    case entry(ControlEntry?)
    /// A page of keys, and whether more follow.
    case entries([ControlEntry], more: Bool)
    /// The lease; `nil`: there is none.
    case lease(ControlLease?)
    /// A page of leases, and whether more follow.
    case leases([ControlLease], more: Bool)
    /// The lock; `nil` if it is not held.
    case lock(ControlLock?)
    /// A page of locks, and whether more follow.
    case locks([ControlLock], more: Bool)
    /// The members in the order of their keys.
    case members([ControlMember])
    /// The settings.
    case settings(ControlSettings)
    /// The webhook; `nil`: there is none.
    case webhook(Webhook?)
    /// A page of webhooks, and whether more follow.
    case webhooks([Webhook], more: Bool)
  }
}

/// A key with its value.
package struct ControlEntry: Hashable, Sendable {
  package let key: ControlName
  package let value: [UInt8]
  /// The revision of the last write.
  package let version: UInt64
  /// The revision at which it was created.
  package let created: UInt64
  /// The lease that it is attached to.
  package let lease: LeaseID?
  /// The agent that created it; `nil` once the operator has written it, or if none was recorded.
  package let owner: AgentID?

  package init(
    key: ControlName, value: [UInt8], version: UInt64, created: UInt64, lease: LeaseID?,
    owner: AgentID? = nil
  ) {
    self.key = key
    self.value = value
    self.version = version
    self.created = created
    self.lease = lease
    self.owner = owner
  }
}

/// A lease.
package struct ControlLease: Hashable, Sendable {
  package let id: LeaseID
  /// The time to live after a grant or renewal.
  package let ttlMilliseconds: UInt32
  /// The number of renewals.
  package let renewals: UInt64
  /// The number of attached keys, plus locks that it holds or waits for.
  package let attachments: UInt32
  /// The agent that created it; `nil` for the operator, or if none was recorded.
  package let owner: AgentID?

  package init(
    id: LeaseID, ttlMilliseconds: UInt32, renewals: UInt64, attachments: UInt32,
    owner: AgentID? = nil
  ) {
    self.id = id
    self.ttlMilliseconds = ttlMilliseconds
    self.renewals = renewals
    self.attachments = attachments
    self.owner = owner
  }
}

/// A lock that is held.
package struct ControlLock: Hashable, Sendable {
  package let name: ControlName
  package let holder: LeaseID
  /// The revision at which the holder acquired it: its fencing token.
  package let token: UInt64
  /// The waiting leases, in FIFO order.
  package let waiters: [LeaseID]

  package init(name: ControlName, holder: LeaseID, token: UInt64, waiters: [LeaseID]) {
    self.name = name
    self.holder = holder
    self.token = token
    self.waiters = waiters
  }
}

/// A node with its desired role.
package struct ControlMember: Hashable, Sendable {
  package let node: NodeID
  /// The desired role; `nil` if the node was removed.
  package let role: ControlRole?

  package init(node: NodeID, role: ControlRole?) {
    self.node = node
    self.role = role
  }
}

/// All settings.
package struct ControlSettings: Hashable, Sendable {
  /// The maximum number of voters.
  package internal(set) var votersMax = ControlSetting.votersMax.defaultValue
  /// The bytes per second that a node may push to peers before it uses relays.
  package internal(set) var egressBytesPerSecond = ControlSetting.egressBytesPerSecond.defaultValue
  /// The active `ProtocolVersion`.
  package internal(set) var protocolVersion = ControlSetting.rules.defaultValue
  /// The write rate limit of an agent without a track record; 0 means unlimited.
  package internal(set) var writesPerMinute = ControlSetting.writesPerMinute.defaultValue
  private var registration = ControlSetting.registration.defaultValue
  private var reads = ControlSetting.reads.defaultValue
  private var ownership = ControlSetting.ownership.defaultValue
  private var swarmsMax = ControlSetting.swarmsMax.defaultValue
  private var retentionSeconds = ControlSetting.retentionSeconds.defaultValue
  private var retentionScope = ControlSetting.retentionScope.defaultValue
  private var matching = ControlSetting.matching.defaultValue
  private var consistency = ControlSetting.consistency.defaultValue
  private var failureTolerance = ControlSetting.failureTolerance.defaultValue
  /// The public keys that backups and the keys of spaces in them are encrypted to, ascending.
  package internal(set) var backupRecipients: [Digest] = []

  package init() {}

  /// The settings after a restore. Retention is off, or it would erase what an old backup was
  /// restored for.
  var restored: ControlSettings {
    var settings = self
    settings.retentionSeconds = 0
    return settings
  }

  /// Whether `protocolVersion` has every setting that differs from its default.
  var areSupported: Bool {
    var versions = ControlSetting.allCases.filter(isOn).map(\.requiredVersion)
    if !backupRecipients.isEmpty {
      versions.append(ControlOperation.setBackupRecipients(backupRecipients).requiredVersion)
    }
    return versions.allSatisfy { UInt64($0) <= protocolVersion }
  }

  /// Whether a setting of access control has its restrictive value.
  package func isOn(_ setting: ControlSetting) -> Bool { self[setting] != setting.defaultValue }

  /// The value of a setting.
  package internal(set) subscript(setting: ControlSetting) -> UInt64 {
    get {
      switch setting {
      case .votersMax: votersMax
      case .egressBytesPerSecond: egressBytesPerSecond
      case .rules: protocolVersion
      case .writesPerMinute: writesPerMinute
      case .registration: registration
      case .reads: reads
      case .retentionSeconds: retentionSeconds
      case .retentionScope: retentionScope
      case .matching: matching
      case .consistency: consistency
      case .swarmsMax: swarmsMax
      case .failureTolerance: failureTolerance
      case .ownership: ownership
      }
    }
    set {
      precondition(setting.range.contains(newValue), "\(setting.name) of \(newValue)")
      switch setting {
      case .votersMax: votersMax = newValue
      case .egressBytesPerSecond: egressBytesPerSecond = newValue
      case .rules: protocolVersion = newValue
      case .writesPerMinute: writesPerMinute = newValue
      case .registration: registration = newValue
      case .reads: reads = newValue
      case .retentionSeconds: retentionSeconds = newValue
      case .retentionScope: retentionScope = newValue
      case .matching: matching = newValue
      case .consistency: consistency = newValue
      case .swarmsMax: swarmsMax = newValue
      case .failureTolerance: failureTolerance = newValue
      case .ownership: ownership = newValue
      }
    }
  }
}
