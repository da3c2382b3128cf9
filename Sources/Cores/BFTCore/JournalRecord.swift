internal import Primitives
package import Records
package import Wire

/// A fact that must survive a crash, because a sent or pending message depends on it.
package enum JournalRecord: Hashable, Sendable {
  /// One of this node's votes, with the block that it notarizes. Bodies are only cuts, and a
  /// cluster-wide power loss must not lose a final one.
  indirect case vote(Vote, Block?)
  /// A certificate that moved this node into a view. Replies to a peer that lost its journal rely
  /// on it.
  case certificate(Certificate)
  /// This node's consent to a validator set change.
  case consent(Vote, added: [NodeID], removed: [NodeID])
  /// A ban on voting at or below a view of an epoch, where this node's earlier votes are unknown.
  case abstain(epoch: UInt64, view: UInt64)
  /// The highest view of an epoch that peers reported after this node lost its journal.
  case peersHighest(epoch: UInt64, view: UInt64)
  /// Proof that more than f validators are Byzantine; the node signs nothing more.
  indirect case breach(SafetyBreach)
}

extension JournalRecord {
  var epoch: UInt64 {
    switch self {
    case .vote(let vote, _), .consent(let vote, _, _): vote.statement.epoch
    case .certificate(let certificate): certificate.statement.epoch
    case .abstain(let epoch, _), .peersHighest(let epoch, _): epoch
    case .breach(let breach): breach.certificates[0].statement.epoch
    }
  }

  /// The node's epoch when it wrote the record. A handover vote is signed in the next epoch.
  var reachedEpoch: UInt64 {
    if case .vote(let vote, _) = self, vote.statement.kind == .handover { return epoch + 1 }
    return epoch
  }
}

extension JournalRecord: WireCodable {
  package func encode(into writer: inout WireWriter) {
    switch self {
    case .vote(let vote, let block):
      writer.write(UInt8(block == nil ? 1 : 2))
      vote.encode(into: &writer)
      block?.encode(into: &writer)
    case .certificate(let certificate):
      writer.write(UInt8(3))
      certificate.encode(into: &writer)
    case .consent(let vote, let added, let removed):
      writer.write(UInt8(5))
      // Reuses the encoding and validation of the equivalent message.
      FinalityMessage.consent(vote, added: added, removed: removed).encode(into: &writer)
    case .abstain(let epoch, let view):
      writer.write(UInt8(4))
      writer.write(epoch)
      writer.write(view)
    case .peersHighest(let epoch, let view):
      writer.write(UInt8(6))
      writer.write(epoch)
      writer.write(view)
    case .breach(let breach):
      writer.write(UInt8(7))
      writer.write(UInt8(breach.certificates.count))
      for certificate in breach.certificates { certificate.encode(into: &writer) }
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    switch tag {
    case 1: self = .vote(try JournalRecord.vote(from: span, at: &cursor), nil)
    case 2:
      let vote = try JournalRecord.vote(from: span, at: &cursor)
      let block = try Block(from: span, at: &cursor)
      guard block.hash == vote.statement.hash else { throw .invalid("a vote for another block") }
      self = .vote(vote, block)
    case 3: self = .certificate(try Certificate(from: span, at: &cursor))
    case 4:
      self = .abstain(epoch: try cursor.readUInt64(span), view: try cursor.readUInt64(span))
    case 6:
      self = .peersHighest(
        epoch: try cursor.readUInt64(span), view: try cursor.readUInt64(span))
    case 5:
      guard
        case .consent(let vote, let added, let removed) = try FinalityMessage(
          from: span, at: &cursor),
        vote.statement.kind == .reconfigure,
        vote.statement.hash == Reconfiguration.hash(added: added, removed: removed)
      else { throw .invalid("a consent with a mismatched statement") }
      self = .consent(vote, added: added, removed: removed)
    case 7:
      let count = Int(try cursor.readUInt8(span))
      guard (1...SafetyBreach.certificatesMax).contains(count) else { throw .overLimit }
      var certificates: [Certificate] = []
      for _ in 0..<count { certificates.append(try Certificate(from: span, at: &cursor)) }
      self = .breach(SafetyBreach(certificates: certificates))
    default: throw .unknownTag(tag)  // open set: tags of later versions
    }
  }

  private static func vote(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> Vote {
    let vote = try Vote(from: span, at: &cursor)
    let isViewScoped = vote.statement.kind.isViewScoped && vote.statement.view > 0
    let isHandover = vote.statement.kind == .handover && vote.statement.view == 0
    guard isViewScoped || isHandover else {
      throw .invalid("a local vote without a view")
    }
    return vote
  }
}
