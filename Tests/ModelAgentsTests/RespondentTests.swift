import JSONText
import ModelAgents
import ProgramKit
import ProgramTestKit
import Testing

/// The responses of a model agent that a question has named.
@Suite struct RespondentTests {
  /// Runs an agent on one question; returns what it posts to the node, and sends to the model.
  private func run(
    _ fields: String, _ replies: (Int, String)..., nodeStatus: Int = 201
  ) throws -> (posts: [JSONValue], requests: [JSONValue]) {
    let item = FakeWork.Item("q", fields: #", "respondents": ["a1"], "# + fields)
    let node = try FakeServer { request in
      FakeWork.response(to: request, [item])
        ?? (nodeStatus, #"{"type": "/problems/invalid", "detail": "value is too long"}"#)
    }
    let server = try FakeServer(replies)
    defer { for stop in [node.stop, server.stop] { stop() } }
    let address = try #require(ChatAddress(server.url))
    let backoff = ModelRetryPolicy(delayMilliseconds: 1, delayMillisecondsMax: 2)
    var settings = ModelAgent.Settings(
      name: "small", nodes: .init(endpoints: [node.url], token: "secret"),
      model: ChatModel(.init(address: address, model: "small")),
      breaker: ModelBreaker(backoff: backoff))
    settings.retries = backoff
    settings.retries.attemptsMax = 2
    try ModelAgent(settings) { _ in }.run(isOnce: true)
    return (
      node.requests.compactMap { JSONValue(parsing: $0.body) },
      server.requests.compactMap { JSONValue(parsing: $0.body) }
    )
  }

  private static let boolean = #""type": "boolean""#
  private static let objection = (200, chat(#"{"answer": "Yes, but not on production"}"#))

  @Test func `a qualified value is requested again, with the error`() throws {
    let (posts, requests) = try run(Self.boolean, Self.objection, (200, chat(#"{"answer": "no"}"#)))
    #expect(posts == [["value": "no"]])
    #expect(requests.last?.compactText.contains("could qualify it") == true)
  }

  @Test func `a second invalid reply is a failure with its error`() throws {
    let posts = try run(Self.boolean, Self.objection).posts
    #expect(posts.map { $0["failure"]?.string?.hasPrefix("'Yes, but not on") } == [true])
  }

  @Test func `an answer that the node refuses is a failure, which is sent once`() throws {
    let posts = try run(Self.boolean, (200, chat("no")), nodeStatus: 422).posts
    #expect(posts == [["value": "no"], ["failure": "value is too long"]])
  }

  @Test func `a pass has its reason`() throws {
    let reply = chat(#"{"reasoning": "I cannot see the table.", "answer": null}"#)
    let posts = try run(Self.boolean, (200, reply)).posts
    #expect(posts == [["pass": .bool(true), "reasoning": "I cannot see the table."]])
  }

  @Test(arguments: [500, 403]) func `an outage is no failure`(status: Int) throws {
    #expect(try run(Self.boolean, (status, "")).posts.isEmpty)
  }

  @Test func `a structured question gives the model its schema, and checks the reply`() throws {
    let definitions: JSONValue = ["Risk": ["enum": ["low", "high"]]]
    let schema: JSONValue = [
      "type": "object", "properties": ["risk": ["$ref": "#/$defs/Risk"]], "$defs": definitions,
    ]
    let (posts, requests) = try run(
      #""type": "structured", "schema": "# + schema.compactText,
      (200, chat(#"{"answer": {"risk": "some"}}"#)),
      (200, chat("```json\n{\"answer\": {\"risk\": \"low\"}, \"reasoning\": \"Empty.\"}\n```")))
    #expect(posts == [["value": ["risk": "low"], "reasoning": "Empty."]])
    let format = requests.first?["response_format"]?["json_schema"]
    #expect(format?["schema"]?["$defs"] == definitions && format?["strict"] == .bool(false))
    let prompt = requests.first?["messages"]?.array?.first?["content"]?.string
    #expect(prompt?.contains(schema.compactText) == true)
    #expect(requests.last?.compactText.contains("does not fit the schema") == true)
  }
}
