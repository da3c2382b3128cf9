internal import SwarmState
internal import HandlerKit
internal import EventService
internal import AgentService
internal import HTTPServer
internal import Records
internal import ServiceKit

/// Which rooms a route for events is about.
enum RoomsAsked: Sendable {
  /// Those that the request lists.
  case listed
  /// That of the question in the path.
  case question
  /// That of the agent in the path.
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
      .openOrBearer, policy: .read(of: .swarm, scope: .host),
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
      .agentOrOperator, policy: .read(of: .swarm, scope: .host), query: [after],
      problems: [.forbidden, .overloaded]), .events(.agent))
}

extension AgentAPI {
  /// Has a client follow rooms, or says before the stream begins what stands against that.
  func follow(
    _ asked: RoomsAsked, _ arrival: IncomingRequest, _ call: RequestContext, _ values: FieldValues
  ) throws(APIProblem) -> Reply {
    let cursor = try AgentAPI.cursor(values, arrival.request.headers)
    let rooms: [Room] =
      switch asked {
      case .listed: try AgentAPI.rooms(values)
      case .question: [try Room.question(service.backend.question(of: call).question)]
      case .agent: [.agent(try call.agentID())]
      }
    guard hub.admit() else {
      // They are made to stay open.
      throw .overloaded(60, "too many streams are open")
    }
    let stream = EventStream(hub)
    stream.isAllowed = { [service] in service.access.refusal(of: call.credentials) == nil }
    stream.show(try service.events.follow(rooms, after: cursor, by: call.credentials, stream))
    guard !arrival.request.isHead else {
      stream.end()
      return .response(HTTPResponse(status: 200, contentType: WatchHub.mediaType))
    }
    return .stream(contentType: WatchHub.mediaType) { stream.open($0) }
  }

  private static func rooms(_ values: FieldValues) throws(APIProblem) -> [Room] {
    guard case .text(let text)? = values["rooms"] else { return [] }
    var rooms: [Room] = []
    for name in text.split(separator: ",", omittingEmptySubsequences: false) {
      guard let room = Room(String(name)) else {
        throw APIProblem(
          field: "query.rooms", rule: "unknown",
          "\"\(name.prefix(80))\" is not a topic; use questions, question:ID, agent:ID,"
            + " leaderboard, ledger or cluster")
      }
      rooms.append(room)
    }
    return rooms
  }

  /// Where a client goes on: one that comes again knows better than the address it was given.
  private static func cursor(
    _ values: FieldValues, _ headers: HTTPHeaders
  ) throws(APIProblem) -> SwarmPosition? {
    let header = "Last-Event-ID"
    var (field, given) = ("query.after", "")
    if let last = headers[header] {
      (field, given) = (header, last)
    } else if case .text(let after)? = values["after"] {
      given = after
    } else {
      return nil
    }
    guard !headers.isRepeated(header), let cursor = SwarmPosition(given) else {
      throw APIProblem(
        field: field, rule: "format",
        "is not a valid cursor; send the last one that you received, unchanged and only once")
    }
    return cursor
  }
}
