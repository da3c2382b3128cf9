package import Primitives
package import Wire

/// The identifier kind of a client's idempotency key.
package enum ControlIdempotency: Sendable {}

/// A node's session as a sender of commands, which deduplicates retries.
///
/// A node picks `number` at random and sets `openedAt` to its last applied index. If the state does
/// not know the session and has evicted any session used after `openedAt`, it may have evicted this
/// one. It then rejects the command with `sessionExpired`, and the node opens a new session.
package struct ControlSession: Hashable, Sendable {
  /// The session id; zero only in `none`.
  package let number: UInt64
  /// An index that was applied before the session sent its first command.
  package let openedAt: UInt64

  /// No session: the command is applied each time that it is committed.
  package static let none = ControlSession(number: 0, openedAt: 0)

  package init(number: UInt64, openedAt: UInt64) {
    self.number = number
    self.openedAt = openedAt
  }
}

/// A change to the control state: the payload of one Raft entry.
package struct ControlCommand: Hashable, Sendable, WireCodable {
  package let session: ControlSession
  /// The command's number within the session, starting at 1; 0 without a session.
  package let sequence: UInt64
  /// The session has the results of all its commands below this number, which is at most
  /// `sequence`; 0 without a session.
  package let acknowledgedBelow: UInt64
  /// The client's idempotency key, which stays the same on a retry through another node.
  package let idempotency: Identifier<ControlIdempotency>?
  package let operation: ControlOperation

  /// Creates a command. The sequence numbers must be valid for the session.
  package init(
    session: ControlSession = .none, sequence: UInt64 = 0, acknowledgedBelow: UInt64 = 0,
    idempotency: Identifier<ControlIdempotency>? = nil, operation: ControlOperation
  ) {
    let problem = ControlCommand.problem(session, sequence, acknowledgedBelow)
    precondition(problem == nil, "command \(sequence), acknowledged \(acknowledgedBelow)")
    self.session = session
    self.sequence = sequence
    self.acknowledgedBelow = acknowledgedBelow
    self.idempotency = idempotency
    self.operation = operation
  }

  private static func problem(
    _ session: ControlSession, _ sequence: UInt64, _ acknowledgedBelow: UInt64
  ) -> WireError? {
    if session.number == 0 {
      let isPlain = session == .none && sequence == 0 && acknowledgedBelow == 0
      return isPlain ? nil : .invalid("a numbered command without a session")
    }
    if sequence == 0 { return .invalid("a command 0") }
    if acknowledgedBelow > sequence { return .invalid("a command that acknowledges itself") }
    return nil
  }

  package func encode(into writer: inout WireWriter) {
    writer.write(session.number)
    writer.writeVariable(session.openedAt)
    writer.writeVariable(sequence)
    writer.writeVariable(acknowledgedBelow)
    writer.write(UInt8(idempotency == nil ? 0 : 1))
    if let idempotency { writer.write(idempotency) }
    operation.encode(into: &writer)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let number = try cursor.readUInt64(span)
    session = ControlSession(number: number, openedAt: try cursor.readVariable(span))
    sequence = try cursor.readVariable(span)
    acknowledgedBelow = try cursor.readVariable(span)
    idempotency = try cursor.id(orNone: nil, span)
    operation = try ControlOperation(from: span, at: &cursor)
    if let problem = ControlCommand.problem(session, sequence, acknowledgedBelow) {
      throw problem
    }
  }
}
