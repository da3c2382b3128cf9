internal import Crypto
package import Primitives
internal import Wire

/// The state as bytes: the format, then its parts in the order in which they are written here.
/// Format 2 belongs to rules 2 and later: it has the ends of waits, and when names were decided.
/// Format 3 has webhooks at the end: a state without any has one of the first two.
/// Format 4 has suspended agents behind the webhooks, of which there may then be none.
/// Format 5 has swarms and their messages behind those.
///
/// Maps are written in the order of their keys and nothing follows from how they came about, so
/// equal states give equal bytes. The history is no part of it.
extension ControlState {
  static let swarmsFormat: UInt8 = 5

  /// The format that goes with the rules in force, and with what there is.
  var format: UInt8 {
    if !swarmTable.isEmpty { return ControlState.swarmsFormat }
    if !suspensions.isEmpty { return 4 }
    if !webhookTable.isEmpty { return 3 }
    return settings.rules >= 2 ? 2 : 1
  }

  /// The state's only form as bytes. Takes time in proportion to its size: call it on a copy, on
  /// another thread.
  package var snapshotBytes: [UInt8] {
    // What an entry takes beside its name and value, at most, for the usual numbers.
    let roomEach = 24
    let entries = keyTable.count + leaseTable.count + lockTable.count + sessionTable.resultCount
    var writer = WireWriter(capacity: storeBytes + roomEach * entries + 4_096)
    writer.write(format)
    writer.writeVariable(appliedIndex)
    writer.writeVariable(revision)
    settings.encode(into: &writer)
    writeMembers(into: &writer)
    writeLeases(into: &writer)
    writeKeys(into: &writer)
    writeLocks(into: &writer)
    writeSessions(into: &writer)
    writeIdempotency(into: &writer)
    if format > 2 {
      writer.writeVariable(UInt64(webhookTable.count))
      for (_, webhook) in webhookTable { webhook.encode(into: &writer) }
    }
    if format > 3 {
      writer.writeVariable(UInt64(suspensions.count))
      for (agent, _) in suspensions { writer.write(agent) }
    }
    if format > 4 { writeSwarms(into: &writer) }
    return writer.bytes
  }

  /// The hash of the state's bytes: equal for equal states. Takes time in proportion to its size.
  package var digest: Digest { Blake2b.hash(snapshotBytes, .controlState) }

  private func writeMembers(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(memberTable.count))
    for member in members { member.encode(into: &writer) }
  }

  private func writeLeases(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(leaseTable.count))
    for (lease, record) in leaseTable {
      _ = writer.ownerPrefix(record.owner, RawSpan())
      lease.encode(into: &writer)
      writer.writeVariable(UInt64(record.ttlMilliseconds))
      writer.writeVariable(record.renewals)
    }
  }

  private func writeKeys(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(keyTable.count))
    for (key, record) in keyTable { ControlEntry(key, record).encode(into: &writer) }
  }

  private func writeLocks(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(lockTable.count))
    for (name, record) in lockTable {
      guard format > 1 else {
        ControlLock(name, record).encode(into: &writer)
        continue
      }
      name.encode(into: &writer)
      record.encode(into: &writer)
    }
  }

  private func writeSessions(into writer: inout WireWriter) {
    writer.writeVariable(sessionTable.forgottenThrough)
    writer.writeVariable(UInt64(sessionTable.sessions.count))
    for (number, session) in sessionTable.sessions {
      writer.write(number)
      writer.writeVariable(session.lastUsed)
      writer.writeVariable(session.acknowledgedBelow)
      writer.writeVariable(UInt64(session.results.count))
      for (sequence, result) in session.results {
        writer.writeVariable(sequence)
        result.encode(into: &writer)
      }
    }
  }

  private func writeIdempotency(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(idempotencyTable.order.count))
    for (_, name) in idempotencyTable.order {
      guard let entry = idempotencyTable[name] else {
        preconditionFailure("the name \(name) is in the order and not remembered")
      }
      writer.write(name)
      writer.write(entry.operation)
      if format > 1 { writer.writeVariable(entry.index) }
      entry.result.encode(into: &writer)
    }
  }
}
