package import Records
package import Wire

/// A gossiped claim about a member.
package struct MembershipUpdate: Hashable, Sendable {
  /// The claimed state with its payload.
  package enum Claim: Hashable, Sendable {
    /// The member is alive and has these attributes.
    case alive(MemberAttributes)
    /// The member failed a probe by the given node.
    case suspect(by: NodeID)
    /// The member did not refute a suspicion in time.
    case down
    /// The member left gracefully.
    case left
  }

  /// The highest incarnation. Refutations never reach it, and it leaves headroom against overflow.
  package static let incarnationMax: UInt64 = 1 << 62

  package let node: NodeID
  /// The incarnation that the claim applies to; never zero.
  package let incarnation: UInt64
  package let claim: Claim

  package init(node: NodeID, incarnation: UInt64, claim: Claim) {
    precondition(
      incarnation > 0 && incarnation <= MembershipUpdate.incarnationMax,
      "an update of incarnation \(incarnation)")
    self.node = node
    self.incarnation = incarnation
    self.claim = claim
  }

  /// The state that is claimed.
  package var state: MemberState {
    switch claim {
    case .alive: .alive
    case .suspect: .suspect
    case .down: .down
    case .left: .left
    }
  }
}

extension MembershipUpdate: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(state.rawValue)
    writer.write(node.key)
    writer.writeVariable(incarnation)
    switch claim {
    case .alive(let attributes): attributes.encode(into: &writer)
    case .suspect(let accuser): writer.write(accuser.key)
    case .down, .left: break
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    node = NodeID(key: try cursor.readDigest(span))
    incarnation = try cursor.readVariable(span, limit: MembershipUpdate.incarnationMax)
    guard incarnation > 0 else { throw .invalid("an update without an incarnation") }
    switch tag {
    case 1: claim = .alive(try MemberAttributes(from: span, at: &cursor))
    case 2: claim = .suspect(by: NodeID(key: try cursor.readDigest(span)))
    case 3: claim = .down
    case 4: claim = .left
    // open set: tags of later versions
    default: throw .unknownTag(tag)
    }
  }

  /// The size of the canonical encoding.
  var byteCount: Int {
    let head = 33 + WireWriter.byteCount(ofVariable: incarnation)
    switch claim {
    case .alive(let attributes): return head + attributes.byteCount
    case .suspect: return head + 32
    case .down, .left: return head
    }
  }
}
