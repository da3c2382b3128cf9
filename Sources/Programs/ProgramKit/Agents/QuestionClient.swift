package import JSONText

/// An agent's client for listing open questions and submitting answers.
///
/// The nodes track which questions are unanswered, so a restart repeats no answer. Questions that
/// the agent handled without answering are tracked only in memory, and reappear after a restart.
package final class QuestionClient {
  /// The agent's credentials and request options.
  package struct Settings: Sendable {
    /// The nodes' API URLs, tried in order.
    package var endpoints: [String]
    /// The agent's token.
    package var token: String
    /// The consistency level for answers.
    package var consistency = "local"
    /// Only questions of this category, when it is set.
    package var category: String?
    /// The files that store the agent's position.
    package var positions = PositionFiles()
    /// The PEM file of the nodes' CA; `nil` for the system's CAs.
    package var authorityFile: String?
    /// Called when the agent moves to another node, or drops its position.
    package var onFailover: (@Sendable (Failover) -> Void)?

    package init(endpoints: [String], token: String) {
      self.endpoints = endpoints
      self.token = token
    }

    /// Creates another client for the agent, which tries each node once.
    package func client(timeoutMilliseconds: Int, isCancelled: @escaping @Sendable () -> Bool)
      -> APIClient
    {
      APICredentials(token: token, authorityFile: authorityFile).client(
        endpoints, retryPolicy: .probe(milliseconds: timeoutMilliseconds), isCancelled: isCancelled
      ).followingFailoverRule()
    }
  }

  /// The number of handled questions to retain; older ones can reappear.
  private static let handledMax = 100_000

  private let settings: Settings
  /// The agent's client.
  package let client: APIClient
  private var handledIDs: Set<String> = []
  private var handledOrder: [String] = []

  /// Requests abort immediately when `isCancelled` returns true.
  package init(_ settings: Settings, isCancelled: (@Sendable () -> Bool)? = nil) {
    self.settings = settings
    client = APICredentials(token: settings.token, authorityFile: settings.authorityFile)
      .client(settings.endpoints, positions: settings.positions, isCancelled: isCancelled)
      .followingFailoverRule()
    client.onFailover = settings.onFailover
  }

  /// Registers the agent unless the node knows its token; returns its id, and whether it is new.
  ///
  /// Registration is idempotent, so repeating it on a lagging node yields the same agent.
  package func register(_ agent: AgentRegistration) throws -> (id: String, isNew: Bool) {
    do {
      return (try client.get("/v1/agents/me").id(of: "the agent lookup"), false)
    } catch let refusal as APIRefusal where refusal.status == 401 {
      let path = "/v1/agents/register?consistency=\(settings.consistency)"
      do {
        let reply = try client.post(path, agent.body, key: "agent-run")
        return (try reply.id(of: "the registration"), true)
      } catch let denial as APIRefusal where denial.status == 401 {
        // Callers respond to 401 by registering again, which would loop forever.
        throw APIRefusal(
          status: 403, kind: denial.kind,
          detail:
            "\(denial.detail); ask the operator to register \(agent.name) with agent register "
            + "--save, and use the saved file as its token file")
      }
    }
  }

  /// Passes each page of unhandled open questions to `body`, until none is left or `body` returns
  /// false.
  package func forEachPage(_ body: ([JSONValue]) throws -> Bool) throws {
    try client.forEachPage(
      of: "questions", at: "/v1/questions?phase=OPEN&unansweredBy=me" + category
    ) { page in
      try body(
        page.filter { question in question["id"]?.string.map { !handledIDs.contains($0) } ?? false }
      )
    }
  }

  /// The newest 100 questions that are being debated.
  package func debates() throws -> [JSONValue] {
    try client.get("/v1/questions?phase=DEBATING&limit=100" + category)["questions"]?.array ?? []
  }

  private var category: String { settings.category.map { "&category=\($0)" } ?? "" }

  /// Posts to one of a question's lists. Returns the reason if the node rejects the write
  /// permanently, such as a duplicate or a closed question. Throws on retryable and authorization
  /// errors.
  package func submit(_ body: JSONValue, to question: String, list: String = "answers") throws
    -> String?
  {
    let path = "/v1/questions/\(question)/\(list)?consistency=\(settings.consistency)"
    do {
      _ = try client.post(path, body)
      return nil
    } catch let refusal as APIRefusal where (400..<500).contains(refusal.status) {
      guard refusal.status != 401 && refusal.status != 403 && refusal.status != 429 else {
        throw refusal
      }
      return refusal.detail
    }
  }

  /// Whether a question was marked as handled.
  package func isHandled(_ question: String) -> Bool { handledIDs.contains(question) }

  /// Marks a question as handled, so that later listings skip it.
  package func markHandled(_ question: String) {
    handledIDs.insert(question)
    handledOrder.append(question)
    guard handledOrder.count > 2 * QuestionClient.handledMax else { return }
    for old in handledOrder.prefix(QuestionClient.handledMax) { handledIDs.remove(old) }
    handledOrder.removeFirst(QuestionClient.handledMax)
  }
}
