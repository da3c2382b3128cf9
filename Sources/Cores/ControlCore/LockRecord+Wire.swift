internal import Wire

/// The snapshot encoding of a lock, without its name. Format 1 matches `ControlLock`; format 2 adds
/// wait timeouts.
extension LockRecord {
  /// Whether every wait began after its lease was granted and no later than `revision`, and the
  /// holder's wait before its token.
  func hasValidWaits(at revision: UInt64) -> Bool {
    guard wait == 0 || (holder.value < wait && wait < token) else { return false }
    return waiters.allSatisfy { waiter in
      waiter.wait == 0
        ? waiter.milliseconds == 0
        : waiter.lease.value < waiter.wait && waiter.wait <= revision
          && ControlLimits.waitMilliseconds.contains(waiter.milliseconds)
    }
  }

  /// Encodes the lock in format 2.
  func encode(into writer: inout WireWriter) {
    holder.encode(into: &writer)
    writer.writeVariable(token)
    writer.writeVariable(wait)
    writer.writeVariable(UInt64(waiters.count))
    for waiter in waiters {
      waiter.lease.encode(into: &writer)
      writer.writeVariable(waiter.wait)
      writer.writeVariable(UInt64(waiter.milliseconds))
    }
  }

  init(
    from span: borrowing RawSpan, at cursor: inout WireCursor, format: UInt8
  ) throws(WireError) {
    holder = try LeaseID(from: span, at: &cursor)
    token = try cursor.positive(0, span)
    if format > 1 { wait = try cursor.readVariable(span) }
    let count = try cursor.readCount(span, limit: ControlLimits.waitersPerLockMax)
    waiters.reserveCapacity(count)
    for _ in 0..<count {
      var waiter = Waiter(lease: try LeaseID(from: span, at: &cursor))
      if format > 1 {
        waiter.wait = try cursor.readVariable(span)
        waiter.milliseconds = try cursor.uint32(0, span)
      }
      waiters.append(waiter)
    }
  }
}
