internal import Primitives
package import Records

/// The merge policy for concurrent writes to the records of a collection.
package enum CollectionPolicy: UInt8, CaseIterable, Sendable {
  /// The write with the greatest stamp wins.
  case lastWriter = 1
  /// All concurrent writes are returned until a later write lists them as seen.
  case siblings = 2
  /// Numbers are added up.
  case counter = 3
  /// An observed-remove set: an element is present while it has an addition that no removal has
  /// seen.
  case set = 4
  /// The write with the highest priority wins; the greatest stamp breaks ties.
  case priority = 5

  /// Whether records hold one value that a write replaces, so that writes can be in conflict.
  package var isRegister: Bool {
    switch self {
    case .lastWriter, .siblings, .priority: true
    case .counter, .set: false
    }
  }
}

/// The definition of a collection of records with one merge policy.
package struct CollectionDefinition: OperationBody {
  /// The rule for collection names, which appear in URL paths.
  static let nameRule = TextRule(
    OperationLimits.collection, .word, bytesMax: OperationLimits.collection)

  /// A word of 1 to 64 ASCII letters, digits, `.`, `-` and `_`.
  package var name = ""
  package var policy = CollectionPolicy.lastWriter
  /// The defining agent.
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
