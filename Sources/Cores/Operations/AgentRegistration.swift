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
}

extension Capabilities {
  /// Every capability there is.
  package static let all: Capabilities = [.ask, .answer, .resolve]

  /// Whether a registration may have this value.
  package var isValid: Bool { isSubset(of: .all) || self == .readOnly || self == .exporter }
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
    OperationHeader(tag: 1, author: agent, isRateLimited: false)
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
