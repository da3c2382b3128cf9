package import Records

/// A change that watches can observe.
package enum ControlEvent: Hashable, Sendable {
  /// A key was written; its version is the event's revision.
  case put(
    key: ControlName, value: [UInt8], created: UInt64, lease: LeaseID?, owner: AgentID? = nil)
  /// A key was deleted, by a command or with its lease.
  case deleted(key: ControlName, formerVersion: UInt64)
  /// A lease expired or was revoked.
  case leaseGone(LeaseID, expired: Bool)
  /// A lease acquired a lock; the token is the event's revision.
  case lockGranted(name: ControlName, lease: LeaseID)
  /// A lease released a lock.
  case lockReleased(name: ControlName, lease: LeaseID, token: UInt64)

  /// The size that counts toward the history's byte limit.
  package var byteCount: Int {
    let overhead = 64
    return switch self {
    case .put(let key, let value, _, _, _): overhead + key.bytes.count + value.count
    case .deleted(let key, _): overhead + key.bytes.count
    case .leaseGone: overhead
    case .lockGranted(let name, _): overhead + name.bytes.count
    case .lockReleased(let name, _, _): overhead + name.bytes.count
    }
  }
}

/// An event with its revision.
package struct ControlEventRecord: Hashable, Sendable {
  /// The revision, shared by all events of one command.
  package let revision: UInt64
  package let event: ControlEvent

  package init(revision: UInt64, event: ControlEvent) {
    self.revision = revision
    self.event = event
  }
}

/// A watch's event filter. An event matches if any of the criteria does.
package struct ControlFilter: Hashable, Sendable {
  /// Keys that start with any of these; an empty prefix matches all.
  package var keyPrefixes: [[UInt8]]
  /// Locks whose name starts with any of these.
  package var lockPrefixes: [[UInt8]]
  /// Whether to include lease expiries and revocations.
  package var leases: Bool

  package init(keyPrefixes: [[UInt8]] = [], lockPrefixes: [[UInt8]] = [], leases: Bool = false) {
    self.keyPrefixes = keyPrefixes
    self.lockPrefixes = lockPrefixes
    self.leases = leases
  }

  /// Whether `event` passes the filter.
  package func matches(_ event: ControlEvent) -> Bool {
    switch event {
    case .put(let key, _, _, _, _): keyPrefixes.contains { key.hasPrefix($0) }
    case .deleted(let key, _): keyPrefixes.contains { key.hasPrefix($0) }
    case .leaseGone: leases
    case .lockGranted(let name, _): lockPrefixes.contains { name.hasPrefix($0) }
    case .lockReleased(let name, _, _): lockPrefixes.contains { name.hasPrefix($0) }
    }
  }
}

/// The result of reading the history for a watch.
package enum ControlWatchResponse: Hashable, Sendable {
  /// The matching events in order, in complete revisions, and the last revision scanned, which is
  /// the resume point and the bookmark to send.
  case events([ControlEventRecord], through: UInt64)
  /// Events at or before the revision `oldest` were compacted: list again, then watch after the
  /// list's revision.
  case compacted(oldest: UInt64)
}
