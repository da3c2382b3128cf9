package import Records
package import Wire

/// A message of the coordination protocol.
///
/// Both kinds carry their full state and are repeated, so the next message repairs a loss.
package enum CoordinatorMessage: Hashable, Sendable {
  /// A coordinator assigns the receiver's partner. Sent every round; fits in a datagram.
  case assignment(Assignment)
  /// A member announces its dissemination mode, so that relays and gateways know what to forward.
  /// Sent on change and periodically; it should arrive in order.
  case dissemination(DisseminationMode)

  /// One member's anti-entropy partner for one round.
  package struct Assignment: Hashable, Sendable {
    /// The sending coordinator.
    package let identity: CoordinatorIdentity
    /// The sender's priority, so that a lower-ranked coordinator can yield before it sees the
    /// sender as a member.
    package let priority: UInt32
    package let round: UInt64
    /// The peer to compare frontiers with; `nil` for the unpaired member when the count is odd.
    package let partner: NodeID?

    package init(
      identity: CoordinatorIdentity, priority: UInt32, round: UInt64, partner: NodeID?
    ) {
      self.identity = identity
      self.priority = priority
      self.round = round
      self.partner = partner
    }
  }

  /// The largest encoded message, in bytes.
  package static let bytesMax = 128
}

extension CoordinatorMessage: WireCodable {
  package func encode(into writer: inout WireWriter) {
    switch self {
    case .assignment(let assignment):
      writer.write(UInt8(1))
      writer.write(assignment.identity.viewHash)
      writer.writeVariable(assignment.identity.baseTerm)
      writer.writeVariable(assignment.identity.baseCommitIndex)
      writer.writeVariable(assignment.identity.sequence)
      writer.write(assignment.identity.node.key)
      writer.write(assignment.priority)
      writer.writeVariable(assignment.round)
      writer.write(UInt8(assignment.partner == nil ? 0 : 1))
      if let partner = assignment.partner { writer.write(partner.key) }
    case .dissemination(let mode):
      writer.write(UInt8(2))
      writer.write(mode.rawValue)
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    switch tag {
    case 1:
      let viewHash = try cursor.readUInt64(span)
      let term = try cursor.readVariable(span)
      let commitIndex = try cursor.readVariable(span)
      let sequence = try cursor.readVariable(span)
      let identity = CoordinatorIdentity(
        viewHash: viewHash, baseTerm: term, baseCommitIndex: commitIndex, sequence: sequence,
        node: NodeID(key: try cursor.readDigest(span)))
      let priority = try cursor.readUInt32(span)
      let round = try cursor.readVariable(span)
      let count = try cursor.readUInt8(span)
      guard count < 2 else { throw .notCanonical }
      let partner = count == 0 ? nil : NodeID(key: try cursor.readDigest(span))
      self = .assignment(
        Assignment(identity: identity, priority: priority, round: round, partner: partner))
    case 2:
      let raw = try cursor.readUInt8(span)
      guard let mode = DisseminationMode(rawValue: raw) else { throw .unknownTag(raw) }
      self = .dissemination(mode)
    // open set: tags of later versions
    default:
      throw .unknownTag(tag)
    }
  }
}
