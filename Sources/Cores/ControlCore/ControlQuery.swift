package import Primitives
package import Records

/// A question about the control state. A `limit` below 1 means 1, and one above
/// `ControlLimits.answerEntriesMax` means that.
package enum ControlQuery: Hashable, Sendable {
  /// One key.
  case get(key: ControlName)
  /// Keys that start with `prefix`, in the order of their bytes, from the one behind `after` on.
  case list(prefix: [UInt8], after: ControlName? = nil, limit: Int = 1_000)
  /// One lease.
  case lease(LeaseID)
  /// Leases in the order of their numbers, from the one behind `after` on.
  case leases(after: LeaseID? = nil, limit: Int = 1_000)
  /// One lock.
  case lock(name: ControlName)
  /// Locks, as keys are listed.
  case locks(prefix: [UInt8], after: ControlName? = nil, limit: Int = 1_000)
  /// All members, removed ones included.
  case members
  /// All settings.
  case settings
  /// One webhook.
  case webhook(WebhookID)
  /// The webhooks of an agent, or all, in the order of their names, from the one behind `after` on.
  case webhooks(of: AgentID?, after: WebhookID? = nil, limit: Int = 1_000)
}

/// What the control state answers as of one revision.
package struct ControlAnswer: Hashable, Sendable {
  /// The latest revision.
  package let revision: UInt64
  /// The answer.
  package let content: Content

  /// What was asked for.
  package enum Content: Hashable, Sendable {
    /// The key; `nil`: there is none.
    case entry(ControlEntry?)
    /// Keys, and whether there are more behind the last.
    case entries([ControlEntry], more: Bool)
    /// The lease; `nil`: there is none.
    case lease(ControlLease?)
    /// Leases, and whether there are more behind the last.
    case leases([ControlLease], more: Bool)
    /// The lock; `nil`: nobody holds it.
    case lock(ControlLock?)
    /// Locks, and whether there are more behind the last.
    case locks([ControlLock], more: Bool)
    /// The members in the order of their keys.
    case members([ControlMember])
    /// The settings.
    case settings(ControlSettings)
    /// The webhook; `nil`: there is none.
    case webhook(Webhook?)
    /// Webhooks, and whether there are more behind the last.
    case webhooks([Webhook], more: Bool)
  }
}

/// A key with its value.
package struct ControlEntry: Hashable, Sendable {
  /// The key.
  package let key: ControlName
  /// The value.
  package let value: [UInt8]
  /// The revision at which it was written last.
  package let version: UInt64
  /// The revision at which it came to be.
  package let created: UInt64
  /// The lease with which it goes.
  package let lease: LeaseID?
  /// The agent that created it; `nil` for the operator, and before protocol version 7.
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
  /// Its name.
  package let id: LeaseID
  /// How long it lasts after it was granted or renewed.
  package let ttlMilliseconds: UInt32
  /// How often it was renewed.
  package let renewals: UInt64
  /// How many keys are attached to it and how many locks it holds or waits for.
  package let attachments: UInt32
  /// The agent that created it; `nil` for the operator, and before protocol version 7.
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
  /// Its name.
  package let name: ControlName
  /// Who holds it.
  package let holder: LeaseID
  /// The revision at which the holder got it: its fencing token.
  package let token: UInt64
  /// Who waits, first come first.
  package let waiters: [LeaseID]

  package init(name: ControlName, holder: LeaseID, token: UInt64, waiters: [LeaseID]) {
    self.name = name
    self.holder = holder
    self.token = token
    self.waiters = waiters
  }
}

/// A node as the cluster wants it.
package struct ControlMember: Hashable, Sendable {
  /// The node.
  package let node: NodeID
  /// What it is to be; `nil`: it was removed.
  package let role: ControlRole?

  package init(node: NodeID, role: ControlRole?) {
    self.node = node
    self.role = role
  }
}

/// All settings.
package struct ControlSettings: Hashable, Sendable {
  /// How many nodes vote at most.
  package internal(set) var votersMax = ControlSetting.votersMax.standard
  /// How many bytes per second a node may push to others before it uses relays.
  package internal(set) var egressBytesPerSecond = ControlSetting.egressBytesPerSecond.standard
  /// The rules in force, see `ProtocolVersion`.
  package internal(set) var rules = ControlSetting.rules.standard
  /// How many operations an agent without a record may write in a minute; 0: any number.
  package internal(set) var writesPerMinute = ControlSetting.writesPerMinute.standard
  private var registration = ControlSetting.registration.standard
  private var reads = ControlSetting.reads.standard
  private var ownership = ControlSetting.ownership.standard
  private var swarmsMax = ControlSetting.swarmsMax.standard
  private var retentionSeconds = ControlSetting.retentionSeconds.standard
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

  /// Whether a setting of access control has its restrictive value.
  package func isOn(_ setting: ControlSetting) -> Bool { self[setting] != setting.standard }

  /// The value of a setting.
  package internal(set) subscript(setting: ControlSetting) -> UInt64 {
    get {
      switch setting {
      case .votersMax: votersMax
      case .egressBytesPerSecond: egressBytesPerSecond
      case .rules: rules
      case .writesPerMinute: writesPerMinute
      case .registration: registration
      case .reads: reads
      case .retentionSeconds: retentionSeconds
      case .swarmsMax: swarmsMax
      case .ownership: ownership
      }
    }
    set {
      precondition(setting.range.contains(newValue), "\(setting.name) of \(newValue)")
      switch setting {
      case .votersMax: votersMax = newValue
      case .egressBytesPerSecond: egressBytesPerSecond = newValue
      case .rules: rules = newValue
      case .writesPerMinute: writesPerMinute = newValue
      case .registration: registration = newValue
      case .reads: reads = newValue
      case .retentionSeconds: retentionSeconds = newValue
      case .swarmsMax: swarmsMax = newValue
      case .ownership: ownership = newValue
      }
    }
  }
}
