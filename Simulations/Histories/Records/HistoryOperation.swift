/// A client's request to the control plane.
package enum HistoryOperation: Equatable, Sendable {
  /// Read a key.
  case get
  /// Write a key unconditionally.
  case put(value: String)
  /// Write a key if its version is `expected`; 0 means that the key must be absent.
  case compareAndSet(expected: UInt64, value: String)
  /// Remove a key, if its version is `expected` when that is given.
  case delete(expected: UInt64?)
  /// Acquire the lock named by the key.
  case lock
  /// Release the lock that was acquired with this fencing token.
  case unlock(token: UInt64)
  /// Watch the key as a prefix, for changes after revision `after`.
  case watch(after: UInt64)

  /// The name in the text form.
  package var name: String {
    switch self {
    case .get: "get"
    case .put: "put"
    case .compareAndSet: "cas"
    case .delete: "delete"
    case .lock: "lock"
    case .unlock: "unlock"
    case .watch: "watch"
    }
  }
}

/// The result that a client observed.
package enum HistoryResult: Equatable, Sendable {
  /// No response, or an indeterminate one: the operation took effect at most once, at any time
  /// after the call.
  case unknown
  /// Rejected, definitely without effect.
  case refused
  /// `put`, `compareAndSet`: done, at this version.
  case written(version: UInt64)
  /// `delete`: a value was removed, at this revision if one was reported.
  case deleted(version: UInt64?)
  /// `get`, `delete`: the key was absent.
  case absent
  /// `get`: the value and the version it was written at.
  case value(String, version: UInt64)
  /// `compareAndSet`, `delete`: the key had this version instead; 0 if it was absent.
  case conflict(version: UInt64)
  /// `lock`: granted with this fencing token.
  case acquired(token: UInt64)
  /// `lock`: another client holds it.
  case held
  /// `unlock`: the holder released it.
  case released
  /// `unlock`: the client no longer held it.
  case lost
  /// `watch`: the changes of revisions up to and including `through`.
  case observed(through: UInt64, events: [WatchEvent])

  /// The status in the text form.
  package var status: String {
    switch self {
    case .unknown: "unknown"
    case .refused: "refused"
    case .written, .deleted, .value, .acquired, .released, .observed: "ok"
    case .absent: "absent"
    case .conflict: "conflict"
    case .held: "held"
    case .lost: "lost"
    }
  }
}

/// One change that a watch delivered.
package struct WatchEvent: Equatable, Sendable {
  package let revision: UInt64
  package let key: String
  /// The new value; `nil` when the key was removed.
  package let value: String?

  package init(revision: UInt64, key: String, value: String?) {
    self.revision = revision
    self.key = key
    self.value = value
  }
}

extension HistoryOperation {
  /// Whether this operation can have this result.
  package func admits(_ result: HistoryResult) -> Bool {
    switch (self, result) {
    case (_, .unknown), (_, .refused): true
    case (.get, .value), (.get, .absent): true
    case (.put, .written), (.compareAndSet, .written): true
    case (.compareAndSet(let expected, _), .conflict(let version)): version != expected
    case (.delete, .deleted), (.delete, .absent): true
    case (.delete(let expected?), .conflict(let version)): version != expected
    case (.lock, .acquired), (.lock, .held): true
    case (.unlock, .released), (.unlock, .lost): true
    case (.watch(let after), .observed(let through, _)): after <= through
    default: false
    }
  }
}
