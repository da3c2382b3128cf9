package import Primitives
internal import Records

/// The kind of a consultation's identifier.
package enum ConsultationKind: Sendable {}

/// The identifier of a consultation: one question to a panel.
package typealias ConsultationID = Identifier<ConsultationKind>

/// The kind of a keyed hash.
package enum KeyedHashKind: Sendable {}

/// A hash that shows whether two private texts are equal, and nothing else without its key.
package typealias KeyedHash = Identifier<KeyedHashKind>

/// An operation on panels. Only the ledger acts on it, since every step of a consultation depends
/// on the order of execution.
package enum PanelOperation: OperationBody {
  /// A panel is created, changed or deleted.
  case define(PanelDefinition)
  /// A panel is asked.
  case consult(ConsultationRequest)
  /// A member drafts, votes or passes.
  case contribute(Contribution)
  /// The ground truth of a consultation is declared.
  case resolve(ConsultationResolution)

  /// The first protocol version with panels.
  package static let protocolVersion: UInt16 = 7

  static let blanks: [PanelOperation] = [
    .define(PanelDefinition()), .consult(ConsultationRequest()), .contribute(Contribution()),
    .resolve(ConsultationResolution()),
  ]

  var header: OperationHeader {
    let (tag, author): (UInt8, AgentID) =
      switch self {
      case .define(let body): (38, body.owner)
      case .consult(let body): (39, body.asker)
      case .contribute(let body): (40, body.member)
      case .resolve(let body): (41, body.resolver)
      }
    return OperationHeader(tag: tag, protocolVersion: Self.protocolVersion, author: author)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    switch self {
    case .define(var body):
      try body.visit(&visitor)
      self = .define(body)
    case .consult(var body):
      try body.visit(&visitor)
      self = .consult(body)
    case .contribute(var body):
      try body.visit(&visitor)
      self = .contribute(body)
    case .resolve(var body):
      try body.visit(&visitor)
      self = .resolve(body)
    }
  }
}

/// The limits of panels.
package enum PanelLimits {
  /// The valid numbers of members in a panel.
  package static let members = 1...31
  /// The maximum number of agents that may ask a panel, besides its owner.
  package static let askersMax = 256
  /// The valid time limits of a step.
  package static let seconds: ClosedRange<UInt64> = 1...3_600
  /// The highest score on a ballot.
  package static let scoreMax: UInt8 = 10
  /// The valid token counts of a contribution.
  package static let tokens: ClosedRange<UInt64> = 0...100_000_000
  /// The size limit of a consultation's record. The largest possible record is about 20,000 bytes.
  package static let recordBytesMax = 32 << 10
  /// The maximum number of open consultations per panel.
  package static let openMax = 256
  /// The maximum number of panels per owner, including deleted panels.
  package static let panelsPerOwnerMax = 64
  /// The maximum number of panels per swarm, including deleted panels.
  package static let panelsMax = 4_096
}

/// A reference to a private text, which is stored encrypted outside the lanes.
package struct TextReference: Hashable, Sendable {
  /// The salted hash of the text.
  package var digest = Digest.zero
  /// The number of memories that hold it; 0 if there is no text.
  package var partCount: UInt8 = 0

  package init() {}

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&digest)
    try visitor.visit(&partCount, "partCount", 0...4)
  }
}
