package import Records

/// How a write ended.
package enum WriteResult: Sendable {
  /// The level that was asked for is reached; the operations in the order they were submitted.
  case reached(WriteLevel, [OperationID])
  /// The deadline passed first. The operations have the level `reached`, or none that is known,
  /// and may yet reach the one asked for.
  case undecided(reached: WriteLevel?, [OperationID])
  /// Nothing was written, because something else has to come first; the text says what.
  case overloaded(retryAfterSeconds: Int, reason: String = "too many writes are pending")
  /// Nothing was written, because the node cannot; the text says why.
  case failed(String)
}

/// Why a read gave no rows.
package enum ReadFault: Error, Hashable, Sendable {
  /// Too many reads are waiting; come back after so many seconds.
  case busy(retryAfterSeconds: Int)
  /// What was to be read has changed since it was asked for: to be asked for anew.
  case moved
  /// The storage failed; the text says how.
  case failed(String)
  /// What is asked about is final and not held here, but by other nodes; the text says from where
  /// on this node holds it.
  case notHeld(String)
}
