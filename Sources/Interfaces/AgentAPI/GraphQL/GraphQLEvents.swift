package import EventService
internal import AgentService
package import GraphQLText
internal import JSONText
internal import Records
internal import ServiceKit

/// The one subscription: events of rooms, in batches.
enum GraphQLEvents {
  /// Rooms of one subscription.
  static let roomsMax = 16

  static let types: [GraphQLType] = [
    GraphQLType(
      "Subscription",
      .object([
        GraphQLField(
          "events", .named("EventBatch"),
          [
            GraphQLInput(
              "rooms", .required(.list(.required(.named("String")))),
              description: "Topics: questions, question:ID, agent:ID, leaderboard, ledger or cluster."),
            GraphQLInput(
              "after", .named("String"),
              description: "The cursor of the last batch received, valid on any node."),
          ],
          // Whoever follows the rooms has it.
          from: .load(-1), description: "Subscribes to topics, starting after a cursor or from now.")
      ])),
    GraphQLType(
      "EventBatch",
      .object([
        GraphQLField("room", .required(.named("String"))),
        GraphQLField(
          "cursor", .named("String"),
          description: "The cursor to resume from; null if this batch continues in the next one."),
        GraphQLField(
          "reset", .named("String"),
          description: "If set, the reason why events were skipped. List again; events resume from now."),
        GraphQLField("events", .required(.list(.required(.named("Event"))))),
      ])),
    GraphQLType(
      "Event",
      .object([
        GraphQLField("type", .required(.named("String"))), GraphQLField("id", .named("ID")),
        GraphQLField(
          "tier", .named("String"),
          description: "The event's finality: local is tentative, final cannot change."),
        GraphQLField("at", .named("DateTime")), GraphQLField("question", .named("ID")),
        GraphQLField("agent", .named("ID")),
        GraphQLField("data", .required(.named("JSON")), from: .parent, description: "The complete event."),
      ])),
  ]

  /// What a subscription asks for.
  static func target(
    of plan: GraphQLPlan
  ) throws(APIProblem) -> (rooms: [Room], cursor: SwarmPosition?) {
    let arguments = JSONValue.object(GraphQLExecution(plan).calls.first?.arguments ?? [])
    let names = arguments["rooms"]?.array ?? []
    guard (1...roomsMax).contains(names.count) else {
      throw APIProblem(field: "rooms", rule: "count", "must have 1 to \(roomsMax) elements")
    }
    var rooms: [Room] = []
    for name in names {
      guard let room = Room(name.string ?? "") else {
        throw APIProblem(
          field: "rooms", rule: "choice",
          "may only contain: questions, question:ID, agent:ID, leaderboard, ledger, cluster")
      }
      rooms.append(room)
    }
    guard let text = arguments["after"]?.string else { return (rooms, nil) }
    guard let cursor = SwarmPosition(text) else {
      throw APIProblem(
        field: "after", rule: "format",
        "is not a valid cursor; send the last batch's cursor unchanged")
    }
    return (rooms, cursor)
  }
}

/// A client that follows rooms: each batch is an answer of its own to what it has selected.
package final class GraphQLFollower: EventFollower {
  private let plan: GraphQLPlan
  /// Sends an answer; `false` when the client has enough to read.
  private let send: ([UInt8]) -> Bool
  var subscription: EventSubscription?

  /// Makes a follower whose answers go to `send`.
  package init(_ plan: GraphQLPlan, send: @escaping ([UInt8]) -> Bool) {
    self.plan = plan
    self.send = send
  }

  package func take(_ batch: EventBatch) -> Bool {
    let events = batch.events.map { event in
      // An event is one JSON object by its making.
      (try? JSONValue.parse(event.json)) ?? ["type": .string(event.type)]
    }
    return tell([
      "room": .string(batch.room.name), "cursor": .text(batch.cursor?.description),
      "events": .array(events),
    ])
  }

  package func reset(_ room: Room, _ reason: String) {
    _ = tell(["room": .string(room.name), "reset": .string(reason), "events": []])
  }

  private func tell(_ batch: JSONValue) -> Bool {
    var execution = GraphQLExecution(plan)
    execution.resume(execution.calls.map { _ in .success(batch) })
    return send(execution.response)
  }
}
