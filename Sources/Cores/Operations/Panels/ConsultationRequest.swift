internal import Primitives
package import Records

/// A question to a panel.
package struct ConsultationRequest: Hashable, Sendable {
  /// The consultation that it opens.
  package var id = ConsultationID(high: 0, low: 0)
  package var asker = AgentID(high: 0, low: 0)
  /// The panel's name.
  package var panel = ""
  /// The space that holds the prompt, which must be the panel's.
  package var space = SpaceID(high: 0, low: 0)
  /// The rule, rounds and time limit.
  package var procedure = PanelProcedure()
  /// The conversation to answer.
  package var prompt = TextReference()
  /// The hash of the request under the asker's key, by which a retry finds it.
  package var fingerprint = KeyedHash(high: 0, low: 0)
  /// `nil` if it uses no optional setting.
  package var options: ConsultationOptions?

  package init() {}

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&id)
    try visitor.visit(&asker)
    try visitor.visit(&panel, "panel", CollectionDefinition.nameRule)
    try visitor.visit(&space)
    try procedure.visit(&visitor)
    try prompt.visit(&visitor, allowsLarge: options != nil)
    try visitor.visit(&fingerprint)
    try options?.visit(&visitor)
  }
}

/// The ground truth of a decided consultation.
package struct ConsultationResolution: Hashable, Sendable {
  /// The asker, or the panel's owner.
  package var resolver = AgentID(high: 0, low: 0)
  /// The hash of the ground truth, comparable with those of the drafts.
  package var value = KeyedHash(high: 0, low: 0)
  /// The text of the ground truth.
  package var text = TextReference()
  /// The consultation's record. Execution checks it against the row tree, and so needs no finished
  /// consultation in memory.
  package var witness: [UInt8] = []
  /// The concatenated hashes of other right answers. They count in the track record,
  /// and are not part of the consultation's record.
  package var aliasBytes: [UInt8]?

  package init() {}

  /// The hashes of other right answers.
  package var aliases: [KeyedHash] {
    get {
      let bytes = aliasBytes ?? []
      return stride(from: 0, to: bytes.count, by: KeyedHash.byteCount).compactMap {
        KeyedHash(bytes[$0...].prefix(KeyedHash.byteCount))
      }
    }
    set { aliasBytes = newValue.isEmpty ? nil : newValue.flatMap(\.bytes) }
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&resolver)
    try visitor.visit(&value)
    try text.visit(&visitor, allowsLarge: false)
    try visitor.visit(&witness, limit: PanelLimits.recordBytesMax)
    // The operation's tag determines whether aliases are present.
    guard var bytes = aliasBytes else { return }
    try visitor.visit(&bytes, limit: OperationLimits.aliases.upperBound * KeyedHash.byteCount)
    aliasBytes = bytes
  }
}

/// The end of an open consultation without a result.
package struct ConsultationCancellation: Hashable, Sendable {
  package var consultation = ConsultationID(high: 0, low: 0)
  /// The asker, or the panel's owner.
  package var agent = AgentID(high: 0, low: 0)
  /// Whether a node issued it because its clients had disconnected.
  package var isAutomatic = false

  package init() {}

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&consultation)
    try visitor.visit(&agent)
    try visitor.visit(&isAutomatic)
  }
}
