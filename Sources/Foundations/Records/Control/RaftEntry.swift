package import Wire

/// A Raft log entry.
package struct RaftEntry: Hashable, Sendable, WireCodable {
  /// The payload type.
  package enum Kind: UInt8, Sendable {
    /// The no-op that starts a leader's term.
    case empty = 0
    /// A state machine command.
    case command = 1
    /// A configuration, effective as soon as it is appended.
    case configuration = 2
  }

  /// The largest payload, in bytes.
  package static let payloadBytesMax = 128 * 1_024
  /// An upper bound on an entry's size without its payload, for byte budgets.
  package static let overheadBytes = 24

  /// The term in which the leader created it.
  package let term: UInt64
  /// The 1-based log index.
  package let index: UInt64
  package let kind: Kind
  package let payload: [UInt8]

  package init(term: UInt64, index: UInt64, kind: Kind, payload: [UInt8]) {
    precondition(index > 0, "an entry at index 0")
    precondition(
      payload.count <= RaftEntry.payloadBytesMax, "an entry of \(payload.count) bytes")
    self.term = term
    self.index = index
    self.kind = kind
    self.payload = payload
  }

  /// The size charged against byte budgets.
  package var byteCount: Int { payload.count + RaftEntry.overheadBytes }

  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(term)
    writer.writeVariable(index)
    writer.write(kind.rawValue)
    writer.writeBytes(payload)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let term = try cursor.readVariable(span)
    let index = try cursor.readVariable(span)
    let tag = try cursor.readUInt8(span)
    guard let kind = Kind(rawValue: tag) else { throw .unknownTag(tag) }
    let payload = try cursor.readBytes(span, limit: RaftEntry.payloadBytesMax)
    guard index > 0 else { throw .invalid("an entry at index 0") }
    self.init(term: term, index: index, kind: kind, payload: payload)
  }
}

/// The Raft state that must survive a restart.
package struct RaftHardState: Hashable, Sendable {
  /// The latest term it has seen.
  package var term: UInt64
  /// The candidate that it voted for in that term.
  package var vote: RaftID?
  /// A lower bound on the commit index.
  package var commit: UInt64

  package init(term: UInt64 = 0, vote: RaftID? = nil, commit: UInt64 = 0) {
    self.term = term
    self.vote = vote
    self.commit = commit
  }
}
