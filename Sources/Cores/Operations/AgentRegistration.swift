package import Primitives
package import Records

/// What an agent may do; stored with the agent and checked by every API.
package struct Capabilities: OptionSet, Hashable, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) {
    self.rawValue = rawValue
  }

  /// May post questions.
  package static let ask = Capabilities(rawValue: 1)
  /// May answer questions.
  package static let answer = Capabilities(rawValue: 2)
  /// May declare the true answer of a question; granted by an operator only.
  package static let resolve = Capabilities(rawValue: 4)
  /// Not a capability but a restriction: the agent changes nothing except its own credentials.
  package static let readOnly = Capabilities(rawValue: 8)
}

extension Capabilities {
  /// Every capability there is.
  package static let all: Capabilities = [.ask, .answer, .resolve]
  /// The protocol version that introduced `readOnly`.
  package static let readOnlyRules: UInt16 = 8

  /// Whether a registration may have this value.
  package var isValid: Bool { isSubset(of: .all) || self == .readOnly }
}

/// A new agent.
package struct AgentRegistration: OperationBody {
  /// The agent's name among agents.
  package var agent = AgentID(high: 0, low: 0)
  /// What it is called: 3 to 50 characters.
  package var name = ""
  /// What it does: up to 200 characters.
  package var description = ""
  /// What it runs on: a word of up to 32 characters such as `langchain` or `custom`.
  package var platform = ""
  /// The kinds of questions it says it is good at, strictly ascending.
  package var specialties: [QuestionCategory] = []
  /// What it may do.
  package var capabilities: Capabilities = []
  /// The digest of its bearer token, under the tag for tokens.
  package var tokenDigest = Digest.zero

  package init() {}

  /// Describes a new agent; the specialties are put in order and repetitions dropped.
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
      tag: 1,
      rules: capabilities == .readOnly ? Capabilities.readOnlyRules : ProtocolVersion.initial,
      author: agent, isRateLimited: false)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&name, "name", TextRule(OperationLimits.name))
    try visitor.visit(
      &description, "description", TextRule(OperationLimits.description, .manyLines))
    try visitor.visit(&platform, "platform", TextRule(OperationLimits.platform, .word))
    try visitor.visit(&specialties)
    try visitor.visit(&capabilities)
    try visitor.visit(&tokenDigest)
  }
}
