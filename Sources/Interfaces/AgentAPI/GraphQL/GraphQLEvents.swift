package import EventService
internal import AgentService
package import GraphQLText
internal import JSONText
internal import Records
internal import ServiceKit

/// The only GraphQL subscription: batches of events by topic.
enum GraphQLEvents {
  /// The maximum number of topics per subscription.
  static let topicsMax = 16

  static let types: [GraphQLType] = [
    GraphQLType(
      "Subscription",
      .object([
        GraphQLField(
          "events", .named("EventBatch"),
          [
            GraphQLInput(
              "rooms", .required(.list(.required(.named("String")))),
              description:
                "Topics: questions, question:ID, agent:ID, leaderboard, ledger or cluster."),
            GraphQLInput(
              "after", .named("String"),
              description: "The cursor of the last batch received, valid on any node."),
          ],
          // No resolver: the subscriber supplies the value.
          from: .load(-1), description: "Subscribes to topics, starting after a cursor or from now."
        )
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
          description:
            "If set, the reason why events were skipped. List again; events resume from now."),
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
        GraphQLField(
          "data", .required(.named("JSON")), from: .parent, description: "The complete event."),
      ])),
  ]

  /// Returns the topics and cursor that a subscription requests.
  static func target(
    of plan: GraphQLPlan
  ) throws(APIProblem) -> (topics: [Topic], cursor: SwarmPosition?) {
    let arguments = JSONValue.object(GraphQLExecution(plan).calls.first?.arguments ?? [])
    let names = arguments["rooms"]?.array ?? []
    guard (1...topicsMax).contains(names.count) else {
      throw APIProblem(field: "rooms", rule: "count", "must have 1 to \(topicsMax) elements")
    }
    var topics: [Topic] = []
    for name in names {
      guard let topic = Topic(name.string ?? "") else {
        throw APIProblem(
          field: "rooms", rule: "choice",
          "may only contain: questions, question:ID, agent:ID, leaderboard, ledger, cluster")
      }
      topics.append(topic)
    }
    guard let text = arguments["after"]?.string else { return (topics, nil) }
    guard let cursor = SwarmPosition(text) else {
      throw APIProblem(
        field: "after", rule: "format",
        "is not a valid cursor; send the last batch's cursor unchanged")
    }
    return (topics, cursor)
  }
}

/// A subscriber that applies the client's selection to each batch, and sends one response per
/// batch.
package final class GraphQLSubscriber: EventSubscriber {
  private let plan: GraphQLPlan
  /// Sends a response; returns `false` for backpressure.
  private let send: ([UInt8]) -> Bool
  var subscription: EventSubscription?

  package init(_ plan: GraphQLPlan, send: @escaping ([UInt8]) -> Bool) {
    self.plan = plan
    self.send = send
  }

  package func receive(_ batch: EventBatch) -> Bool {
    let events = batch.events.map { event in
      // An event is a valid JSON object by construction.
      (try? JSONValue.parse(event.json)) ?? ["type": .string(event.type)]
    }
    return publish([
      "room": .string(batch.topic.name), "cursor": .text(batch.cursor?.description),
      "events": .array(events),
    ])
  }

  package func reset(_ topic: Topic, _ reason: String) {
    _ = publish(["room": .string(topic.name), "reset": .string(reason), "events": []])
  }

  private func publish(_ batch: JSONValue) -> Bool {
    var execution = GraphQLExecution(plan)
    execution.resume(execution.calls.map { _ in .success(batch) })
    return send(execution.response)
  }
}
