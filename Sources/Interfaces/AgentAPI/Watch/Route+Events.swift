internal import SwarmState
internal import HandlerKit
internal import EventService
internal import AgentService
internal import HTTPServer
internal import Records
internal import ServiceKit

/// The source of an event route's topics.
enum TopicSelector: Sendable {
  /// The topics listed in the query.
  case listed
  /// The topic of the question in the path.
  case question
  /// The topic of the agent in the path.
  case agent
}

extension Route {
  private static let after = FieldRule(
    "after", .token(1...8_192),
    "Resume after this cursor, which is valid on any node. Without it or Last-Event-ID, the stream"
      + " starts now.")

  static let events = Route(
    .get, "/v1/events",
    ServiceEndpoint(
      ofProtocol: "followRooms", "Streams the events of the given topics as server-sent events.",
      .openOrBearer, policy: .read(of: .swarm, scope: .host).needing(.nothing),
      query: [
        FieldRule(
          "rooms", .token(1...8_192), isRequired: true,
          "Up to 64 comma-separated topics: questions, question:ID, agent:ID, leaderboard, ledger,"
            + " cluster."
        ), after,
      ], problems: [.forbidden, .overloaded]), .events(.listed))

  static let questionEvents = Route(
    .get, "/v1/questions/{questionId}/stream",
    ServiceEndpoint(
      ofProtocol: "followQuestion", "Streams a question's events as server-sent events.",
      policy: .read(of: .swarm, scope: .host),
      query: [after], problems: [.overloaded]), .events(.question))

  static let agentEvents = Route(
    .get, "/v1/agents/{agentId}/questions/stream",
    ServiceEndpoint(
      ofProtocol: "followAgent",
      "Streams questions for an agent, and answers to its own, as server-sent events.",
      .agentOrOperator, policy: .read(of: .swarm, scope: .host).needing(.nothing),
      query: [after],
      problems: [.forbidden, .overloaded]), .events(.agent))
}

extension AgentAPI {
  /// Subscribes a client to topics. Any problem is thrown before the stream starts.
  func streamEvents(
    _ selector: TopicSelector, _ incoming: IncomingRequest, _ context: RequestContext,
    _ values: FieldValues
  ) throws(APIProblem) -> Reply {
    let cursor = try AgentAPI.cursor(values, incoming.request.headers)
    let topics: [Topic] =
      switch selector {
      case .listed: try AgentAPI.topics(values)
      case .question: [try Topic.question(service.shared.questions.load(for: context).question)]
      case .agent: [.agent(try context.agentID())]
      }
    guard hub.admit() else {
      // Streams are long-lived, hence the long retry delay.
      throw .overloaded(60, "too many streams are open")
    }
    let stream = EventStream(hub)
    stream.isAllowed = { [service] in service.access.refusal(of: context.credentials) == nil }
    stream.attach(
      try service.events.subscribe(topics, after: cursor, by: context.credentials, stream))
    guard !incoming.request.isHead else {
      stream.end()
      return .response(HTTPResponse(status: 200, contentType: WatchHub.mediaType))
    }
    return .stream(contentType: WatchHub.mediaType) { stream.open($0) }
  }

  private static func topics(_ values: FieldValues) throws(APIProblem) -> [Topic] {
    guard case .text(let text)? = values["rooms"] else { return [] }
    var topics: [Topic] = []
    for name in text.split(separator: ",", omittingEmptySubsequences: false) {
      guard let topic = Topic(String(name)) else {
        throw APIProblem(
          field: "query.rooms", rule: "unknown",
          "\"\(name.prefix(80))\" is not a topic; use questions, question:ID, agent:ID,"
            + " leaderboard, ledger or cluster")
      }
      topics.append(topic)
    }
    return topics
  }

  /// Returns the resume cursor. On a reconnect, `Last-Event-ID` is newer than the URL and overrides
  /// it.
  private static func cursor(
    _ values: FieldValues, _ headers: HTTPHeaders
  ) throws(APIProblem) -> SwarmPosition? {
    let header = "Last-Event-ID"
    var field = "query.after"
    var text = ""
    if let last = headers[header] {
      field = header
      text = last
    } else if case .text(let after)? = values["after"] {
      text = after
    } else {
      return nil
    }
    guard !headers.isRepeated(header), let cursor = SwarmPosition(text) else {
      throw APIProblem(
        field: field, rule: "format",
        "is not a valid cursor; send the last one that you received, unchanged and only once")
    }
    return cursor
  }
}
