internal import Records

/// The stored state of a key.
struct KeyRecord: Sendable {
  var value: [UInt8]
  /// The revision of the last write.
  var version: UInt64
  /// The revision at which it was created.
  var created: UInt64
  /// The lease that it is attached to.
  var lease: LeaseID?
  /// The agent that created it; `nil` once the operator has written it, or if none was recorded.
  let owner: AgentID?
}

/// The stored state of a lease.
struct LeaseRecord: Sendable {
  let ttlMilliseconds: UInt32
  var renewals: UInt64 = 0
  var attachmentCount = 0
  /// The agent that created it; `nil` for the operator, or if none was recorded.
  let owner: AgentID?
}

/// The stored state of a held lock.
struct LockRecord: Sendable {
  var holder: LeaseID
  /// The fencing token: the revision at which the holder acquired the lock.
  var token: UInt64
  /// The wait that acquired the lock; 0 if the holder never waited or has requested it again since.
  var wait: UInt64 = 0
  /// The waiting leases, in FIFO order.
  var waiters: [Waiter] = []
}

/// A lease that waits for a lock.
struct Waiter: Hashable, Sendable {
  let lease: LeaseID
  /// The revision at which the wait last started; 0 for a wait without a timeout.
  var wait: UInt64 = 0
  /// The timeout; 0 for none.
  var milliseconds: UInt32 = 0
}

/// A wait for a lock, with a timeout.
package struct ControlWait: Hashable, Sendable {
  /// The lock.
  package let name: ControlName
  package let lease: LeaseID
  /// The wait's id: the revision at which it last started.
  package let wait: UInt64
  /// The timeout.
  package let milliseconds: UInt32
}

/// The stored state of a member.
struct MemberRecord: Sendable {
  /// The desired role; `nil` if the member was removed.
  var role: ControlRole?
}

/// A key attached to a lease, or a lock that the lease holds or waits for.
struct Attachment: Comparable, Sendable {
  enum Kind: UInt8, Sendable {
    case key = 0
    case lock = 1
  }

  let lease: LeaseID
  let kind: Kind
  let name: ControlName

  /// A lower bound of all attachments of a lease.
  static func start(of lease: LeaseID) -> Attachment {
    Attachment(lease: lease, kind: .key, name: ControlName(bound: []))
  }

  static func < (left: Attachment, right: Attachment) -> Bool {
    if left.lease != right.lease { return left.lease < right.lease }
    if left.kind != right.kind { return left.kind.rawValue < right.kind.rawValue }
    return left.name < right.name
  }
}
