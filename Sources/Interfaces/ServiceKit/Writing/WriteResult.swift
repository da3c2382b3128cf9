package import Records

/// The outcome of a write.
package enum WriteResult: Sendable {
  /// The requested level was reached. The operations are in submission order.
  case reached(WriteLevel, [OperationID])
  /// The deadline passed first. The operations are at level `reached`, or at no known level, and
  /// may still reach the requested one.
  case undecided(reached: WriteLevel?, [OperationID])
  /// Nothing was written, because of backpressure; `reason` names its source.
  case overloaded(retryAfterSeconds: Int, reason: String = "too many writes are pending")
  /// Nothing was written, because the node cannot write, for the given reason.
  case failed(String)
}

/// The reason that a read failed.
package enum ReadFault: Error, Hashable, Sendable {
  /// Too many reads are pending; retry after the given delay.
  case busy(retryAfterSeconds: Int)
  /// The data changed after the read was requested; the caller must retry.
  case moved
  /// Storage failed, for the given reason.
  case failed(String)
  /// The data is final, but only other nodes store it. The message states where this node's history
  /// starts.
  case notHeld(String)
}
