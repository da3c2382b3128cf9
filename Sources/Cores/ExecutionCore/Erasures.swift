package import Operations
internal import Primitives
package import Records

/// The operator's erasures, by their notices in the ledger. Copies share their storage.
///
/// Lanes, events and snapshots keep erased texts for a while. Whatever serves a text from them asks
/// `covers` first.
package struct Erasures: Sendable {
  private var questions = ChunkedMap<QuestionID, Void>()
  private var agents = ChunkedMap<AgentID, Void>()
  /// The times of the blocks with a notice, latest first.
  private var times = ChunkedMap<UInt64, Void>()
  /// A counter of changes, local to this process.
  package private(set) var version = 0

  package init() {}

  package var isEmpty: Bool { version == 0 }
  /// The erased agents, in ascending order. O(erased agents).
  var erasedAgents: [AgentID] { agents.map(\.key) }
  var agentCount: Int { agents.count }

  /// Whether a question is erased.
  package func contains(question: QuestionID) -> Bool { questions.contains(question) }

  /// Whether an agent is erased.
  package func contains(agent: AgentID) -> Bool { agents.contains(agent) }

  /// Whether the texts of an owner are erased.
  package func covers(_ owner: TextOwner) -> Bool {
    if let question = owner.question, contains(question: question) { return true }
    return switch owner.author {
    case .nobody: false
    case .agent(let agent): contains(agent: agent)
    case .unknown: !agents.isEmpty
    }
  }

  /// Whether an encoded operation has erased texts.
  package func covers(operation bytes: [UInt8]) -> Bool {
    // No agent can have written an operation that does not decode.
    guard !isEmpty, let owner = (try? SwarmOperation(decoding: bytes))?.textOwner else {
      return false
    }
    return covers(owner)
  }

  /// Returns the time of the last erasure at or before a time, in Unix milliseconds.
  package func latestTime(notAfter milliseconds: UInt64) -> UInt64? {
    times.entries(after: ~milliseconds - min(~milliseconds, 1)).first { _ in true }.map { ~$0.key }
  }

  mutating func add(_ kind: ErasureKind, _ id: [UInt8], at milliseconds: UInt64) {
    switch kind {
    case .question: if let question = QuestionID(id) { questions[question] = () }
    case .agent: if let agent = AgentID(id) { agents[agent] = () }
    }
    times[~milliseconds] = ()
    version += 1
  }
}
