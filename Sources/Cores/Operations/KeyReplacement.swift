package import Primitives
package import Records

/// An agent's API key is replaced.
package struct KeyReplacement: OperationBody {
  /// The protocol version that brought it.
  package static let rules: UInt16 = 7
  /// What the operator's replacement adds to the generation. An agent's own adds 1, so whoever has
  /// stolen a key cannot outbid the operator from the other side of a partition.
  private static let operatorStep: UInt64 = 1 << 32

  /// The agent.
  package var agent = AgentID(high: 0, low: 0)
  /// Of an agent's replacements the one with the highest generation counts.
  package var generation: UInt64 = 0
  /// The digest of the new key, under the tag for tokens.
  package var tokenDigest = Digest.zero

  package init() {}

  /// Replaces the key of a generation, which is 0 for that of the registration.
  package init(agent: AgentID, after generation: UInt64, byOperator: Bool, tokenDigest: Digest) {
    self.agent = agent
    let step = byOperator ? KeyReplacement.operatorStep : 1
    self.generation = min(generation + step, OperationLimits.keyGeneration.upperBound)
    self.tokenDigest = tokenDigest
  }

  var header: OperationHeader {
    // A stolen key must not use up the allowance that its replacement needs.
    OperationHeader(tag: 60, rules: Self.rules, author: agent, isRateLimited: false)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&generation, "generation", OperationLimits.keyGeneration)
    try visitor.visit(&tokenDigest)
  }
}
