internal import Primitives
package import Records

/// What becomes of concurrent writes to the records of a collection.
package enum CollectionPolicy: UInt8, CaseIterable, Sendable {
  /// The write with the greatest stamp is shown.
  case lastWriter = 1
  /// All of them are shown until a write names them as seen.
  case siblings = 2
  /// Numbers are added up.
  case counter = 3
  /// Elements are present while an addition of them was seen by no removal.
  case set = 4
  /// The write with the highest priority is shown; of several, that with the greatest stamp.
  case priority = 5

  /// Whether records hold one value that a write replaces, so that writes can be in conflict.
  package var isRegister: Bool {
    switch self {
    case .lastWriter, .siblings, .priority: true
    case .counter, .set: false
    }
  }
}

/// A collection of records and the policy of all of them.
package struct CollectionDefinition: OperationBody {
  /// The rule for names of collections, which stand in paths.
  static let nameRule = TextRule(
    OperationLimits.collection, .word, bytesMax: OperationLimits.collection)

  /// A word of 1 to 64 ASCII letters, digits, `.`, `-` and `_`.
  package var name = ""
  /// What becomes of concurrent writes.
  package var policy = CollectionPolicy.lastWriter
  /// Who defines it.
  package var agent = AgentID(high: 0, low: 0)

  package init() {}

  package init(name: String, policy: CollectionPolicy, agent: AgentID) {
    self.name = name
    self.policy = policy
    self.agent = agent
  }

  var header: OperationHeader { OperationHeader(tag: 6, author: agent) }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&name, "collection", CollectionDefinition.nameRule)
    try visitor.visit(&policy)
    try visitor.visit(&agent)
  }
}
