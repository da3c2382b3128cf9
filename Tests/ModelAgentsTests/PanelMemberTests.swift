import JSONText
import ModelAgents
import ProgramKit
import ServerTestKit
import Synchronization
import Testing

struct PanelMemberTests {
  /// Runs one drafting task; returns the bodies of the member's submissions, and its model calls.
  private func draft(
    _ replies: (Int, String)..., question: String = "?", statuses: [Int] = []
  ) throws -> (sent: [JSONValue], calls: [String]) {
    let left = Mutex(statuses[...])
    let node = try FakeServer { request in
      if request.method == "PUT" {
        return (left.withLock { $0.popFirst() } ?? 200, #"{"detail":"the reason"}"#)
      }
      return request.path.contains("/tasks")
        ? (200, #"{"tasks":[{"consultation":"c","step":0,"remainingMilliseconds":600000}]}"#)
        : (
          200,
          #"{"phase":"drafting","prompt":{"messages":[{"role":"user","content":"\#(question)"}]}}"#
        )
    }
    let server = try FakeServer(replies)
    defer { for stop in [node.stop, server.stop] { stop() } }
    let settings = ModelAgent.Settings(
      name: "small", desk: .init(endpoints: [node.url], token: "secret"),
      model: ChatModel(.init(address: try #require(ChatAddress(server.url)), model: "small")),
      gate: ModelGate())
    try PanelMember(settings, of: "swarm") { _ in }.run(isOnce: true)
    return (node.requests.compactMap { JSONValue(parsing: $0.body) }, server.requests.map(\.body))
  }

  @Test(
    arguments: [
      ("It is Canberra.\nFinal answer: Canberra", "It is Canberra.", "Canberra"),
      ("It is 4.\r\n\r\n**Final Answer:** 4\r\n", "It is 4.", "4"),
      ("It is 4.\n**Final answer: 4**", "It is 4.", "4"),
      ("Halve 14. Final answer: 7", "Halve 14.\n\n7", "7"), ("Final answer: yes", "yes", "yes"),
      ("Roses are red\nFinal answer: N/A", "Roses are red", nil),
      ("<think>Hm.</think>\nHello", "Hello", nil),
      ("    x <| f\nUse <think> tags.", "    x <| f\nUse <think> tags.", nil),
      ("Final answer: a\nOr rather b.", "Final answer: a\nOr rather b.", nil),
    ] as [(String, String, String?)])
  func `the last line gives the value, and no answer is lost with it`(
    reply: String, content: String, value: String?
  ) throws {
    let sent = try #require(try draft((200, chat(reply))).sent.first)
    #expect(
      sent["content"]?.string == content && sent["value"]?.string == value, "\(sent.compactText)")
  }

  @Test func `a caller that asks for that line gets it`() throws {
    let sent = try draft(
      (200, chat("Thought: 4\nFinal Answer: 4")), question: "End with Final Answer: x"
    ).sent
    #expect(sent.map { $0["content"] } == ["Thought: 4\nFinal Answer: 4"])
  }

  @Test func `a node's failure repeats the submission and not the model call`() throws {
    let (sent, calls) = try draft((200, chat("4")), statuses: [504, 404])
    #expect(sent.map { $0["content"] } == ["4", "4", "4"] && calls.count == 1)
  }

  @Test func `a rejected draft is asked for once more, and then the member passes`() throws {
    let (sent, calls) = try draft((200, chat("4")), statuses: [422, 422])
    #expect(
      calls.map { $0.contains("the reason") } == [false, true]
        && sent.map { $0["pass"] } == [nil, nil, "failed"])
  }

  @Test func `a truncated reply and a wrong key become passes with their reason`() throws {
    #expect(
      try draft((200, chat("It is 12", reason: "length"))).sent.map { $0["reasoning"] } == [
        "the token limit truncated the output"
      ])
    let (sent, calls) = try draft((401, "no"))
    #expect(sent.map { $0["pass"] } == ["failed"] && calls.count == 1)
  }
}
