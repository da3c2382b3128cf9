package import Primitives

extension ControlState {
  /// Evaluates a query as of the latest revision.
  package func evaluate(_ query: ControlQuery) -> ControlQueryResult {
    ControlQueryResult(revision: revision, content: content(query))
  }

  /// Returns the matching events after a revision: at least one complete revision, and at most
  /// about `limit` events.
  package func events(
    after revision: UInt64, matching filter: ControlFilter, limit: Int = 1_000
  ) -> ControlWatchResponse {
    history.query(after: revision, matching: filter, limit: max(limit, 1), latest: self.revision)
  }

  /// Watches can start after this revision or any later one.
  package var historyFloor: UInt64 { history.floor }

  /// The leases of all scopes, whose timers a new leader starts.
  package var leases: [ControlLease] {
    leaseTable.map { ControlLease($0.key, $0.value) } + scopes.flatMap(\.value.leases)
  }

  package var counts: ControlCounts {
    ControlCounts(
      keys: keyTable.count, storeBytes: storeBytes, leases: leaseTable.count,
      locks: lockTable.count,
      waiters: waiterCount, members: memberTable.count, voters: voterCount,
      sessions: sessionTable.sessions.count, results: sessionTable.resultCount,
      idempotencyKeys: idempotencyTable.order.count, historyEvents: history.events.count,
      historyBytes: history.byteCount)
  }

  private func content(_ query: ControlQuery) -> ControlQueryResult.Content {
    switch query {
    case .get(let key):
      return .entry(keyTable[key].map { ControlEntry(key, $0) })
    case .list(let prefix, let after, let limit):
      let page = page(keyTable, prefix, after, limit) { $0.bytes.count + $1.value.count + 32 }
      return .entries(page.items.map { ControlEntry($0.key, $0.value) }, more: page.more)
    case .lease(let lease):
      return .lease(leaseTable[lease].map { ControlLease(lease, $0) })
    case .leases(let after, let limit):
      let rest = after.map { leaseTable.entries(after: $0) } ?? leaseTable.makeIterator()
      let page = page(rest, limit, while: { _ in true }, bytes: { _, _ in 32 })
      return .leases(page.items.map { ControlLease($0.key, $0.value) }, more: page.more)
    case .lock(let name):
      return .lock(lockTable[name].map { ControlLock(name, $0) })
    case .locks(let prefix, let after, let limit):
      let page = page(lockTable, prefix, after, limit) {
        $0.bytes.count + 10 * $1.waiters.count + 32
      }
      return .locks(page.items.map { ControlLock($0.key, $0.value) }, more: page.more)
    case .members: return .members(members)
    case .settings: return .settings(settings)
    case .webhook(let webhook): return .webhook(webhookTable[webhook])
    case .webhooks(let owner, let after, let limit):
      let page = webhooks(of: owner, after: after, limit: limit)
      return .webhooks(page.found, more: page.more)
    }
  }

  /// The entries whose names start with `prefix`, following the cursor `after`.
  private func page<Value>(
    _ map: ChunkedMap<ControlName, Value>, _ prefix: [UInt8], _ after: ControlName?, _ limit: Int,
    bytes: (ControlName, Value) -> Int
  ) -> (items: [(key: ControlName, value: Value)], more: Bool) {
    let start = ControlName(bound: prefix)
    let rest =
      if let after, start <= after { map.entries(after: after) } else { map.entries(from: start) }
    return page(rest, limit, while: { $0.hasPrefix(prefix) }, bytes: bytes)
  }

  /// Returns as many entries as fit in a response, and whether more follow.
  private func page<Key, Value>(
    _ entries: ChunkedMap<Key, Value>.Iterator, _ limit: Int, while belongs: (Key) -> Bool,
    bytes: (Key, Value) -> Int
  ) -> (items: [(key: Key, value: Value)], more: Bool) {
    let countMax = min(max(limit, 1), ControlLimits.responseEntriesMax)
    var items: [(key: Key, value: Value)] = []
    var total = 0
    for (key, value) in entries {
      guard belongs(key) else { break }
      if items.count == countMax || total >= ControlLimits.responseBytesMax { return (items, true) }
      total += bytes(key, value)
      items.append((key, value))
    }
    return (items, false)
  }
}

/// The sizes of a control state's tables.
package struct ControlCounts: Hashable, Sendable {
  package let keys: Int
  package let storeBytes: Int
  package let leases: Int
  package let locks: Int
  package let waiters: Int
  /// Members, removed ones included.
  package let members: Int
  /// Members whose desired role is voter.
  package let voters: Int
  package let sessions: Int
  /// Results that sessions have not acknowledged.
  package let results: Int
  /// Results cached by idempotency key.
  package let idempotencyKeys: Int
  package let historyEvents: Int
  package let historyBytes: Int
}

extension ControlCounts: MetricSource {
  package static let metrics: Metrics<ControlCounts> = [
    // order: `keys` is a count, not a collection.
    "swarmoracle_control_keys": Metric("Keys.", \.keys),
    "swarmoracle_control_store_bytes": Metric(
      "Size of the keys, values and lock names in the key-value store.", \.storeBytes),
    "swarmoracle_control_leases": Metric("Leases.", \.leases),
    "swarmoracle_control_locks": Metric("Locks currently held.", \.locks),
    "swarmoracle_control_waiters": Metric(
      "Leases queued for a lock, counted once per lock.", \.waiters),
    "swarmoracle_control_sessions": Metric("Node sessions kept for deduplication.", \.sessions),
    "swarmoracle_control_history_events": Metric(
      "Events retained for watches.", \.historyEvents),
    "swarmoracle_control_history_bytes": Metric(
      "Size of the events retained for watches.", \.historyBytes),
  ]
}

extension ControlEntry {
  init(_ key: ControlName, _ record: KeyRecord) {
    self.init(
      key: key, value: record.value, version: record.version, created: record.created,
      lease: record.lease, owner: record.owner)
  }
}

extension ControlLease {
  init(_ id: LeaseID, _ record: LeaseRecord) {
    self.init(
      id: id, ttlMilliseconds: record.ttlMilliseconds, renewals: record.renewals,
      attachments: UInt32(record.attachmentCount), owner: record.owner)
  }
}

extension ControlLock {
  init(_ name: ControlName, _ record: LockRecord) {
    self.init(
      name: name, holder: record.holder, token: record.token, waiters: record.waiters.map(\.lease))
  }
}
