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
  /// An open consultation is ended.
  case cancel(ConsultationCancellation)
  /// The operator or admin frees the name of a panel whose owner is gone.
  case remove(PanelRemoval)

  static let blanks: [PanelOperation] = {
    var panel = PanelDefinition()
    var request = ConsultationRequest()
    var contribution = Contribution()
    let original: [PanelOperation] = [
      .define(panel), .consult(request), .contribute(contribution),
      .resolve(ConsultationResolution()),
    ]
    panel.policy = .init()
    request.options = .init()
    // order: `keys` is a struct.
    contribution.keys = .init()
    var comparing = panel
    comparing.replace(PanelComparison())
    var aliased = ConsultationResolution()
    aliased.aliasBytes = []
    var structured = contribution
    structured.fieldBytes = []
    return original + [
      .define(panel), .consult(request), .contribute(contribution),
      .cancel(ConsultationCancellation()), .remove(PanelRemoval()), .define(comparing),
      .resolve(aliased), .contribute(structured),
    ]
  }()

  var header: OperationHeader {
    let (tag, author): (UInt8, AgentID?) =
      switch self {
      case .define(let body) where body.comparison != nil: (94, body.owner)
      case .define(let body): (body.policy == nil ? 38 : 42, body.owner)
      case .consult(let body): (body.options == nil ? 39 : 43, body.asker)
      case .contribute(let body) where body.fieldBytes != nil: (96, body.member)
      // order: `keys` is a struct.
      case .contribute(let body): (body.keys == nil ? 40 : 44, body.member)
      case .resolve(let body): (body.aliasBytes == nil ? 41 : 95, body.resolver)
      case .cancel(let body): (45, body.agent)
      case .remove: (93, nil)
      }
    return OperationHeader(tag: tag, author: author)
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
    case .cancel(var body):
      try body.visit(&visitor)
      self = .cancel(body)
    case .remove(var body):
      try body.visit(&visitor)
      self = .remove(body)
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
  /// The valid lifetimes of texts: up to ten years.
  package static let textSeconds: ClosedRange<UInt64> = 0...315_360_000
  /// The size limit of a prompt as JSON: 8 MiB, and room for its structure and escapes.
  package static let promptBytesMax = 17 << 19
  /// The size limit of a request with a prompt. Escaping all but ASCII triples a text.
  package static let requestBytesMax = 3 * promptBytesMax
  /// The size limit of a draft.
  package static let draftBytesMax = 1 << 20
  /// The highest score on a ballot.
  package static let scoreMax: UInt8 = 10
  /// The valid token counts of a contribution.
  package static let tokens: ClosedRange<UInt64> = 0...100_000_000
  /// The size limit of a consultation's record. The largest possible record is about 30,000 bytes.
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

  /// Whether it has more parts than an operation without options or keys can carry.
  package var isLarge: Bool { partCount > 4 }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor, allowsLarge: Bool)
    throws(Visitor.Failure)
  {
    try visitor.visit(&digest)
    try visitor.visit(&partCount, "partCount", 0...(allowsLarge ? 128 : 4))
  }
}
