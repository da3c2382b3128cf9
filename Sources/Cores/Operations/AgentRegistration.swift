package import Primitives
package import Records

/// An agent's permissions; stored with the agent and checked by every API.
package struct Capabilities: OptionSet, Hashable, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) {
    self.rawValue = rawValue
  }

  /// May post questions.
  package static let ask = Capabilities(rawValue: 1)
  /// May answer questions.
  package static let answer = Capabilities(rawValue: 2)
  /// May declare the ground truth of a question; granted by an operator only.
  package static let resolve = Capabilities(rawValue: 4)
  /// Not a capability but a restriction: the agent changes nothing except its own credentials.
  package static let readOnly = Capabilities(rawValue: 8)
  /// A read-only agent that may also report as the exporter of its own name.
  package static let exporter = Capabilities(rawValue: 24)
  /// May use memories and spaces.
  package static let memory = Capabilities(rawValue: 32)
  /// May use keys, leases, locks, records and collections.
  package static let state = Capabilities(rawValue: 64)
}

extension Capabilities {
  /// The list that grants every capability, under every protocol version.
  package static let all: Capabilities = [.ask, .answer, .resolve]
  /// The capabilities that an agent has without listing them, unless it lists one of them.
  package static let storage: Capabilities = [.memory, .state]

  /// The protocol version that a registration with this list needs; 0 for any.
  package var requiredVersion: UInt16 { isDisjoint(with: .storage) ? 0 : 10 }

  /// Whether a registration may have this value.
  package var isValid: Bool {
    isSubset(of: [.all, .storage]) || self == .readOnly || self == .exporter
  }
}

/// A new agent.
package struct AgentRegistration: OperationBody {
  package var agent = AgentID(high: 0, low: 0)
  /// The display name: 3 to 50 characters.
  package var name = ""
  /// Free text of up to 200 characters.
  package var description = ""
  /// The platform's name, such as `langchain` or `custom`: one word of up to 32 characters.
  package var platform = ""
  /// The question categories that it claims to be good at, strictly ascending.
  package var specialties: [QuestionCategory] = []
  package var capabilities: Capabilities = []
  /// The digest of its bearer token, under the tag for tokens.
  package var tokenDigest = Digest.zero

  package init() {}

  /// Creates a registration; the specialties are sorted and deduplicated.
  package init(
    agent: AgentID, name: String, description: String, platform: String,
    specialties: [QuestionCategory], capabilities: Capabilities, tokenDigest: Digest
  ) {
    self.agent = agent
    self.name = name
    self.description = description
    self.platform = platform
    self.specialties = QuestionCategory.allCases.filter { specialties.contains($0) }
    self.capabilities = capabilities
    self.tokenDigest = tokenDigest
  }

  var header: OperationHeader {
    // The agent does not exist yet, so it has no allowance.
    OperationHeader(
      tag: 1, protocolVersion: capabilities.requiredVersion, author: agent, isRateLimited: false)
  }

  /// The capabilities that the agent has: those in its list, and those that the list implies.
  package var grantedCapabilities: Capabilities {
    if let role = PanelRole(of: self) { return role.capabilities }
    let impliesStorage =
      !capabilities.isDisjoint(with: .all) && capabilities.isDisjoint(with: .storage)
    return impliesStorage ? capabilities.union(.storage) : capabilities
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&name, "name", TextRule(OperationLimits.name))
    try visitor.visit(
      &description, "description", TextRule(OperationLimits.description, .multiline))
    try visitor.visit(&platform, "platform", TextRule(OperationLimits.platform, .word))
    try visitor.visit(&specialties)
    try visitor.visit(&capabilities)
    try visitor.visit(&tokenDigest)
  }
}
