internal import Crypto
package import Operations
package import Primitives
package import Records
package import SwarmState

/// Who sent a request, as far as its token shows.
///
/// A class, since every continuation of a request captures it.
package final class Credentials: Sendable {
  /// Those of a request without a token, shared so that it allocates none.
  static let anonymous = Credentials()

  /// The agent whose token came, where agents are asked for one.
  package let agent: AgentSummary?
  /// The session whose token that was; `nil` when it was the agent's own key.
  package let session: SessionToken?
  /// Whether the operator's token came.
  package let isOperator: Bool
  /// What only the agent's key leads to, which its sessions carry; its row has another digest.
  package let secret: Digest
  /// The digest of the API key that came.
  let keyDigest: Digest?

  package init(
    agent: AgentSummary? = nil, session: SessionToken? = nil, isOperator: Bool = false,
    secret: Digest = .zero, keyDigest: Digest? = nil
  ) {
    self.agent = agent
    self.session = session
    self.isOperator = isOperator
    self.secret = secret
    self.keyDigest = keyDigest
  }

  /// What the agent may do with the token that came.
  package var capabilities: Capabilities {
    (agent?.capabilities ?? []).intersection(session?.capabilities ?? .all)
  }

  /// What hides the agent's answer to a question: the same at every node that the agent asks, and
  /// with each of its tokens.
  package func salt(for question: QuestionID) -> AnswerSalt {
    AnswerSalt(truncating: Blake2b.hash(secret.bytes + question.bytes, .answerSalt))
  }
}

extension RequestContext {
  /// Refuses an agent that lacks a capability, or whose session does, naming it.
  package func require(_ capabilities: Capabilities) throws(APIProblem) {
    let lacking = capabilities.subtracting(credentials.capabilities)
    guard !lacking.isEmpty else { return }
    let missing = CapabilityNames.names(of: lacking).joined(separator: ", ")
    guard agent.capabilities.isSuperset(of: lacking) else {
      throw APIProblem(
        .forbidden,
        "agent \(agent.agent) lacks the \(missing) capability; capabilities are fixed at"
          + " registration")
    }
    throw APIProblem(
      .forbidden,
      "the session lacks the \(missing) capability, which agent \(agent.agent) has; use its API"
        + " key, or create another session")
  }
}

/// The words for capabilities.
package enum CapabilityNames {
  /// Each capability with its word.
  package static let all: [(name: String, capability: Capabilities)] = [
    ("ask", .ask), ("answer", .answer), ("resolve", .resolve),
  ]

  /// The words for a set, in a fixed order.
  package static func names(of capabilities: Capabilities) -> [String] {
    all.filter { capabilities.contains($0.capability) }.map(\.name)
  }

  /// The set of some words, all of which are known.
  package static func capabilities(named names: [String]) -> Capabilities {
    all.filter { names.contains($0.name) }.reduce(into: []) { $0.formUnion($1.capability) }
  }
}
