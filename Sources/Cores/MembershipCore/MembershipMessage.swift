package import Records
package import Wire

/// A message of the membership protocol.
///
/// Every message carries the sender's incarnation and load, and piggybacked updates about any
/// members.
package struct MembershipMessage: Hashable, Sendable {
  /// The request or response.
  package enum Body: Hashable, Sendable {
    /// A direct probe. `incarnation` is that of the target's attributes known to the sender, or 0.
    /// Sequence 0 means that no ack is awaited; any other also carries the sender's clock (see
    /// `clockMilliseconds(over:)`).
    case ping(sequence: UInt64, target: NodeID, incarnation: UInt64)
    /// A request to ping `target` and report the result within `waitMilliseconds`.
    case pingRequest(
      sequence: UInt64, target: NodeID, incarnation: UInt64, waitMilliseconds: UInt16)
    /// A confirmation that `target` is alive, from itself or a helper.
    case ack(sequence: UInt64, target: NodeID)
    /// A report that the target timed out, is unreachable, or is not the pinged node.
    case nack(sequence: UInt64, reason: NackReason)
    /// Only updates.
    case gossip
    /// The sender's full state, optionally requesting the receiver's.
    case exchange(wantsReply: Bool)
  }

  /// The reason for a nack.
  package enum NackReason: UInt8, Hashable, Sendable, CaseIterable {
    /// The target did not ack in time.
    case noAnswer = 0
    /// The helper has no connection to the target, or is at its relay limit.
    case unreachable = 1
    /// The ping was addressed to another node.
    case wrongDestination = 2
  }

  /// The maximum size of a datagram message: 1,100 bytes less the envelope.
  package static let datagramBytesMax = 1_088
  /// The largest message that is accepted, in bytes.
  package static let bytesMax = 512 * 1_024
  /// The maximum number of updates in one message.
  package static let updatesMax = 2_048

  /// The sender's incarnation.
  package let incarnation: UInt64
  /// The sender's load.
  package let load: UInt16
  package let body: Body
  package let updates: [MembershipUpdate]

  package init(incarnation: UInt64, load: UInt16, body: Body, updates: [MembershipUpdate]) {
    precondition(
      incarnation > 0 && incarnation <= MembershipUpdate.incarnationMax,
      "a message of incarnation \(incarnation)")
    precondition(
      updates.count <= MembershipMessage.updatesMax, "\(updates.count) updates in one message")
    self.incarnation = incarnation
    self.load = load
    self.body = body
    self.updates = updates
  }
}

extension MembershipMessage: WireCodable {
  package func encode(into writer: inout WireWriter) {
    switch body {
    case .ping(let sequence, let target, let targetIncarnation):
      writer.write(UInt8(1))
      writer.writeVariable(sequence)
      writer.write(target.key)
      writer.writeVariable(targetIncarnation)
    case .pingRequest(let sequence, let target, let targetIncarnation, let wait):
      writer.write(UInt8(2))
      writer.writeVariable(sequence)
      writer.write(target.key)
      writer.writeVariable(targetIncarnation)
      writer.write(wait)
    case .ack(let sequence, let target):
      writer.write(UInt8(3))
      writer.writeVariable(sequence)
      writer.write(target.key)
    case .nack(let sequence, let reason):
      writer.write(UInt8(4))
      writer.writeVariable(sequence)
      writer.write(reason.rawValue)
    case .gossip:
      writer.write(UInt8(5))
    case .exchange(let wantsReply):
      writer.write(UInt8(wantsReply ? 6 : 7))
    }
    writer.writeVariable(incarnation)
    writer.write(load)
    writer.writeVariable(UInt64(updates.count))
    for update in updates { update.encode(into: &writer) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    guard span.byteCount <= MembershipMessage.bytesMax else { throw .overLimit }
    body = try MembershipMessage.decodeBody(span, at: &cursor)
    incarnation = try cursor.readVariable(span, limit: MembershipUpdate.incarnationMax)
    guard incarnation > 0 else { throw .invalid("a message without an incarnation") }
    load = try cursor.readUInt16(span)
    let count = try cursor.readCount(span, limit: MembershipMessage.updatesMax, bytesEach: 34)
    var updates: [MembershipUpdate] = []
    updates.reserveCapacity(count)
    for _ in 0..<count { updates.append(try MembershipUpdate(from: span, at: &cursor)) }
    self.updates = updates
  }

  private static func decodeBody(
    _ span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> Body {
    let limit = MembershipUpdate.incarnationMax
    let tag = try cursor.readUInt8(span)
    switch tag {
    case 1:
      return .ping(
        sequence: try cursor.readVariable(span), target: NodeID(key: try cursor.readDigest(span)),
        incarnation: try cursor.readVariable(span, limit: limit))
    case 2:
      return .pingRequest(
        sequence: try cursor.readVariable(span), target: NodeID(key: try cursor.readDigest(span)),
        incarnation: try cursor.readVariable(span, limit: limit),
        waitMilliseconds: try cursor.readUInt16(span))
    case 3:
      return .ack(
        sequence: try cursor.readVariable(span), target: NodeID(key: try cursor.readDigest(span)))
    case 4:
      let sequence = try cursor.readVariable(span)
      let code = try cursor.readUInt8(span)
      guard let reason = NackReason(rawValue: code) else { throw .unknownTag(code) }
      return .nack(sequence: sequence, reason: reason)
    case 5: return .gossip
    case 6: return .exchange(wantsReply: true)
    case 7: return .exchange(wantsReply: false)
    // open set: tags of later versions
    default: throw .unknownTag(tag)
    }
  }

  /// An upper bound on the encoded size without updates.
  var headByteCount: Int {
    // Tag, incarnation, load, count of updates.
    let common = 1 + WireWriter.byteCount(ofVariable: incarnation) + 2 + 2
    switch body {
    case .ping(let sequence, _, let targetIncarnation):
      return common + 32 + WireWriter.byteCount(ofVariable: sequence)
        + WireWriter.byteCount(ofVariable: targetIncarnation)
    case .pingRequest(let sequence, _, let targetIncarnation, _):
      return common + 34 + WireWriter.byteCount(ofVariable: sequence)
        + WireWriter.byteCount(ofVariable: targetIncarnation)
    case .ack(let sequence, _):
      return common + 32 + WireWriter.byteCount(ofVariable: sequence)
    case .nack(let sequence, _):
      return common + 1 + WireWriter.byteCount(ofVariable: sequence)
    case .gossip, .exchange:
      return common
    }
  }
}
