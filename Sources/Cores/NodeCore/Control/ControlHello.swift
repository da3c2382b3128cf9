package import Records
package import Wire

/// The control plane's handshake: its first message on a connection.
package struct ControlHello: Hashable, Sendable, WireCodable {
  /// The version of the control plane's messages that this binary uses.
  package static let version: UInt16 = 1

  /// The sender's version.
  package let version: UInt16
  package let cluster: ClusterID
  /// The sender's Raft incarnation.
  package let incarnation: UInt64

  package init(version: UInt16 = ControlHello.version, cluster: ClusterID, incarnation: UInt64) {
    self.version = version
    self.cluster = cluster
    self.incarnation = incarnation
  }

  package func encode(into writer: inout WireWriter) {
    writer.write(version)
    writer.write(cluster.digest)
    writer.write(incarnation)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    version = try cursor.readUInt16(span)
    cluster = ClusterID(digest: try cursor.readDigest(span))
    incarnation = try cursor.readUInt64(span)
  }
}

/// A command forwarded to the leader.
package struct ForwardedCommand: Hashable, Sendable, WireCodable {
  /// The encoded command, including its session and sequence number.
  package let command: [UInt8]
  /// The time left until the submitter's deadline.
  package let remainingMilliseconds: UInt32

  package init(command: [UInt8], remainingMilliseconds: UInt32) {
    self.command = command
    self.remainingMilliseconds = remainingMilliseconds
  }

  package func encode(into writer: inout WireWriter) {
    writer.write(remainingMilliseconds)
    writer.writeBytes(command)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    remainingMilliseconds = try cursor.readUInt32(span)
    command = try cursor.readBytes(span, limit: RaftEntry.payloadBytesMax)
  }
}

/// The response that a forwarded command was not proposed; the submitter may retry it on any node.
package struct ForwardRefusal: Hashable, Sendable, WireCodable {
  /// The cause of a refusal.
  package enum Reason: UInt8, Sendable {
    /// The node is not the leader.
    case notLeader = 1
    /// The leader has too many uncommitted entries.
    case overloaded = 2
    /// The command is invalid.
    case malformed = 3
  }

  /// The command's sequence number in its submitter's session.
  package let sequence: UInt64
  package let reason: Reason

  package init(sequence: UInt64, reason: Reason) {
    self.sequence = sequence
    self.reason = reason
  }

  package func encode(into writer: inout WireWriter) {
    writer.write(sequence)
    writer.write(reason.rawValue)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    sequence = try cursor.readUInt64(span)
    let tag = try cursor.readUInt8(span)
    guard let reason = Reason(rawValue: tag) else { throw .unknownTag(tag) }
    self.reason = reason
  }
}
