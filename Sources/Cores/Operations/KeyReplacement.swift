package import Primitives
package import Records

/// The rotation of an agent's API key.
package struct KeyReplacement: OperationBody {
  /// The generation increment of an operator's replacement. An agent's own adds 1, so an attacker
  /// with a stolen key cannot outbid the operator from the other side of a partition.
  private static let operatorStep: UInt64 = 1 << 32

  package var agent = AgentID(high: 0, low: 0)
  /// The replacement with the highest generation wins.
  package var generation: UInt64 = 0
  /// The digest of the new key, under the tag for tokens.
  package var tokenDigest = Digest.zero

  package init() {}

  /// Replaces the key of `generation`; the key from registration has generation 0.
  package init(agent: AgentID, after generation: UInt64, byOperator: Bool, tokenDigest: Digest) {
    self.agent = agent
    let step = byOperator ? KeyReplacement.operatorStep : 1
    self.generation = min(generation + step, OperationLimits.keyGeneration.upperBound)
    self.tokenDigest = tokenDigest
  }

  var header: OperationHeader {
    // A stolen key must not use up the allowance that its replacement needs.
    OperationHeader(
      tag: 60, author: agent, isRateLimited: false)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&generation, "generation", OperationLimits.keyGeneration)
    try visitor.visit(&tokenDigest)
  }
}
