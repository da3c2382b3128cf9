internal import ControlCore
internal import Histories
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import Wire

/// Leases and watches, as their clients see them.
extension World {
  /// Updates a client's lease, which the history does not track.
  func trackLease(_ reply: ControlReply, _ pending: CommandClients.PendingRequest, _ client: Int) {
    guard commands.clients[client].role == .locker, case .result(let result) = reply else {
      return
    }
    switch result.outcome {
    case .leaseGranted(let lease, let ttl):
      commands.clients[client].lease = lease
      recordEarliestExpiry(lease, renewals: 0, ttl, from: pending.calledAt)
    case .leaseRenewed(let lease, let ttl, let renewals):
      recordEarliestExpiry(lease, renewals: renewals, ttl, from: pending.calledAt)
    case .refused(.leaseUnknown):
      commands.clients[client].lease = nil
      commands.clients[client].hold = nil
    case .put, .deleted, .leaseEnded, .lockHeld, .lockQueued, .lockReleased, .waitCancelled,
      .memberChanged, .settingChanged, .unchanged, .webhooksChanged, .swarmsChanged, .refused:
      break
    }
  }

  /// Records that the lease must last at least its TTL from the call.
  private func recordEarliestExpiry(
    _ lease: LeaseID, renewals: UInt64, _ milliseconds: UInt32, from call: Instant
  ) {
    let period = RaftCheckerState.LeasePeriod(lease: lease, renewals: renewals)
    control.earliestExpiries[period] = call + .milliseconds(UInt64(milliseconds))
  }

  /// Checks that no lease expires before its TTL has elapsed.
  func checkLease(_ entry: RaftEntry, at index: Int) {
    guard scenario.commands.lockers > 0, entry.kind == .command else { return }
    let command: ControlCommand
    do throws(WireError) {
      command = try ControlCommand(decoding: entry.payload)
    } catch {
      report(.stateMachineSafety, index, "entry \(entry.index) is not a valid command: \(error)")
      return
    }
    guard case .expireLease(let lease, let renewals) = command.operation else { return }
    probes[.leaseExpired] += 1
    let period = RaftCheckerState.LeasePeriod(lease: lease, renewals: renewals)
    if let until = control.earliestExpiries[period], now < until {
      let early = until.since(now).nanoseconds / 1_000_000
      report(.noEarlyLeaseExpiry, index, "lease \(lease) expires \(early) ms early")
    }
  }

  /// Reads the changes since a client's last revision, from any node.
  func watch(_ client: Int, after: UInt64, at node: Int) {
    let filter = ControlFilter(keyPrefixes: [Array(commands.prefix.utf8)])
    guard
      let (response, revision) = nodes[node].withMachine({
        ($0.control.state.events(after: after, matching: filter), $0.control.state.revision)
      })
    else { return }
    switch response {
    case .compacted: commands.clients[client].watchRevision = max(after, revision)
    case .events(let events, let through):
      let record = HistoryRecord(
        client: UInt64(client), key: commands.prefix, operation: .watch(after: after),
        result: .observed(through: through, events: events.compactMap(World.watchEvent)),
        call: now.nanoseconds, returned: now.nanoseconds)
      guard commands.history.append(record) else { return }
      ledger.commandNodes.append(nil)
      commands.clients[client].watchRevision = through
      if !events.isEmpty { probes[.changesWatched] += 1 }
    }
  }

  private static func watchEvent(_ record: ControlEventRecord) -> WatchEvent? {
    switch record.event {
    case .put(let key, let value, _, _, _):
      WatchEvent(
        revision: record.revision, key: String(decoding: key.bytes, as: UTF8.self),
        value: String(decoding: value, as: UTF8.self))
    case .deleted(let key, _):
      WatchEvent(
        revision: record.revision, key: String(decoding: key.bytes, as: UTF8.self), value: nil)
    case .leaseGone, .lockGranted, .lockReleased: nil
    }
  }
}
