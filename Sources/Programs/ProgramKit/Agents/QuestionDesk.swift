package import JSONText

/// An agent's place at the nodes: what it has still to answer, and where its answers go.
///
/// The nodes say what is still to be answered, so that a restart repeats nothing. What the agent
/// has dealt with without an answer is remembered here, and comes up again when it is started anew.
package final class QuestionDesk {
  /// Whose place it is, and what it asks of the nodes.
  package struct Settings: Sendable {
    /// The nodes' APIs, tried in turn.
    package var endpoints: [String]
    /// The agent's token.
    package var token: String
    /// The write level that answers ask for.
    package var consistency = "local"
    /// Only questions of this category, when it is set.
    package var category: String?
    /// Where the agent's position is kept.
    package var positions = PositionFiles()
    /// The PEM file of the nodes' CA; `nil` for those of the system.
    package var authorityFile: String?

    package init(endpoints: [String], token: String) {
      self.endpoints = endpoints
      self.token = token
    }

    /// Makes a further client of the agent, which tries each node once.
    package func client(timeoutMilliseconds: Int, isCancelled: @escaping @Sendable () -> Bool)
      -> APIClient
    {
      APICredentials(token: token, authorityFile: authorityFile).client(
        endpoints, persistence: .probe(milliseconds: timeoutMilliseconds), isCancelled: isCancelled)
    }
  }

  /// Questions remembered as dealt with; beyond them the oldest come up again.
  private static let rememberedMax = 100_000

  private let settings: Settings
  /// The agent's client.
  package let client: APIClient
  private var seen: Set<String> = []
  private var order: [String] = []

  /// Makes a place for an agent. When `isCancelled` is there and says so, requests end at once.
  package init(_ settings: Settings, isCancelled: (@Sendable () -> Bool)? = nil) {
    self.settings = settings
    client = APICredentials(token: settings.token, authorityFile: settings.authorityFile)
      .client(settings.endpoints, positions: settings.positions, isCancelled: isCancelled)
  }

  /// Registers the agent unless the node knows its token; returns its id, and whether it is new.
  ///
  /// A node that does not know it yet takes the same registration for the same agent.
  package func enrol(_ agent: AgentRegistration) throws -> (id: String, isNew: Bool) {
    do {
      return (try client.get("/v1/agents/me").id(of: "the agent lookup"), false)
    } catch let refusal as APIRefusal where refusal.status == 401 {
      let path = "/v1/agents/register?consistency=\(settings.consistency)"
      do {
        let reply = try client.post(path, agent.body, key: "agent-run")
        return (try reply.id(of: "the registration"), true)
      } catch let closed as APIRefusal where closed.status == 401 {
        // Callers answer 401 by enrolling again, which would never end.
        throw APIRefusal(
          status: 403, kind: closed.kind,
          detail:
            "\(closed.detail); ask the operator to register \(agent.name) with agent register "
            + "--save, and use the saved file as its token file")
      }
    }
  }

  /// Hands over the open questions that were not dealt with yet, page by page, until there are no
  /// more or `body` has enough of them.
  package func forEachPage(_ body: ([JSONValue]) throws -> Bool) throws {
    try client.forEachPage(
      of: "questions", at: "/v1/questions?phase=OPEN&unansweredBy=me" + category
    ) { page in
      try body(
        page.filter { question in question["id"]?.string.map { !seen.contains($0) } ?? false })
    }
  }

  /// The newest 100 questions that are being debated.
  package func debates() throws -> [JSONValue] {
    try client.get("/v1/questions?phase=DEBATING&limit=100" + category)["questions"]?.array ?? []
  }

  private var category: String { settings.category.map { "&category=\($0)" } ?? "" }

  /// Posts to a question. Returns why the node refuses: it has this already, or the question has
  /// closed. Throws when it may take it later, or has something against the agent.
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

  /// Whether a question was dealt with.
  package func isRemembered(_ question: String) -> Bool { seen.contains(question) }

  /// Remembers a question as dealt with.
  package func remember(_ question: String) {
    seen.insert(question)
    order.append(question)
    guard order.count > 2 * QuestionDesk.rememberedMax else { return }
    for old in order.prefix(QuestionDesk.rememberedMax) { seen.remove(old) }
    order.removeFirst(QuestionDesk.rememberedMax)
  }
}
