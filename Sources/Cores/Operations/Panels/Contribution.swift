internal import Primitives
package import Records

/// A panel member's action in one step of a consultation (a question to the panel): a draft answer,
/// a ballot or a pass.
package struct Contribution: Hashable, Sendable {
  /// The kinds of contribution. The numbers are part of the encoding.
  package enum Kind: UInt8, CaseIterable, Sendable {
    /// A draft with a short or structured answer.
    case answer = 1
    /// A free-text draft, which agrees only with an identical text.
    case prose = 2
    /// A draft that calls tools.
    case toolCall = 3
    /// Scores for the drafts of others.
    case ballot = 4
    /// A pass: the member declines to answer.
    case abstained = 5
    /// A pass: the member's model gave no usable reply.
    case failed = 6
    /// A pass: the member's budget is used up.
    case budget = 7

    /// The kinds that are passes.
    package static let passes: [Kind] = [.abstained, .failed, .budget]

    package var isDraft: Bool { self == .answer || self == .prose || self == .toolCall }
  }

  /// The hashes that compare drafts more coarsely and more finely than `value`.
  package struct Keys: Hashable, Sendable {
    /// The hash of the names of the called tools, and of the enums and booleans in JSON.
    package var action = KeyedHash(high: 0, low: 0)
    /// The hash of the exact reply.
    package var wording = KeyedHash(high: 0, low: 0)

    package init() {}

    mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
      try visitor.visit(&action)
      try visitor.visit(&wording)
    }
  }

  /// The fields that are voted on one by one (the set of tools, and 64 enums or booleans), and the
  /// size of each one's hash.
  package static let fieldsMax = 65
  package static let fieldHashBytes = 4

  package var consultation = ConsultationID(high: 0, low: 0)
  /// The author.
  package var member = AgentID(high: 0, low: 0)
  /// The number of the step, from 0.
  package var step: UInt8 = 0
  package var kind = Kind.abstained
  /// The hash of a draft's answer: drafts with equal values agree.
  package var value = KeyedHash(high: 0, low: 0)
  /// A ballot's scores, in the order in which its voter is shown the candidates.
  package var scores: [UInt8] = []
  /// The draft, or the reason for a ballot or a pass.
  package var text = TextReference()
  /// The input tokens that the member reports.
  package var inputTokens: UInt32 = 0
  /// The output tokens that the member reports.
  package var outputTokens: UInt32 = 0
  /// If present, the text may also be large.
  package var keys: Keys?
  /// The concatenated hashes of the set of tools and of each enum and boolean, for a draft that has
  /// one of the latter. Needs `keys`.
  package var fieldBytes: [UInt8]?

  package init() {}

  /// The hashes of the fields. Without enums and booleans, the action is the set of tools.
  package var fields: [[UInt8]] {
    // order: `keys` is a struct.
    let bytes = fieldBytes ?? Array((keys?.action.bytes ?? []).prefix(Self.fieldHashBytes))
    return stride(from: 0, to: bytes.count, by: Self.fieldHashBytes).map {
      Array(bytes[$0...].prefix(Self.fieldHashBytes))
    }
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&consultation)
    try visitor.visit(&member)
    try visitor.visit(&step, "step", 0...255)
    try visitor.visit(&kind)
    if kind.isDraft { try visitor.visit(&value) }
    if kind == .ballot { try visitor.visit(&scores, limit: PanelLimits.members.upperBound) }
    try text.visit(&visitor, allowsLarge: keys != nil)
    try visitor.visit(&inputTokens, "inputTokens", PanelLimits.tokens)
    try visitor.visit(&outputTokens, "outputTokens", PanelLimits.tokens)
    try keys?.visit(&visitor)
    // The operation's tag determines whether fields are present.
    guard var bytes = fieldBytes else { return }
    try visitor.visit(&bytes, limit: Self.fieldsMax * Self.fieldHashBytes)
    fieldBytes = bytes
  }
}
