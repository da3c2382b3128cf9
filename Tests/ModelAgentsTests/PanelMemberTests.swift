import JSONText
import ModelAgents
import ProgramKit
import ServerTestKit
import Synchronization
import Testing

struct PanelMemberTests {
  /// Runs one drafting task; returns the bodies of the member's submissions, and its model calls.
  private func draft(
    _ replies: (Int, String)..., question: String = "?", prompt: String? = nil, statuses: [Int] = []
  ) throws -> (sent: [JSONValue], calls: [String]) {
    let remaining = Mutex(statuses[...])
    let prompt = prompt ?? #"{"messages":[{"role":"user","content":"\#(question)"}]}"#
    let node = try FakeServer { request in
      if request.method == "PUT" {
        return (remaining.withLock { $0.popFirst() } ?? 200, #"{"detail":"the reason"}"#)
      }
      return request.path.contains("/tasks")
        ? (200, #"{"tasks":[{"consultation":"c","step":0,"remainingMilliseconds":600000}]}"#)
        : (
          200,
          #"{"phase":"drafting","prompt":\#(prompt)}"#
        )
    }
    let server = try FakeServer(replies)
    defer { for stop in [node.stop, server.stop] { stop() } }
    let settings = ModelAgent.Settings(
      name: "small", nodes: .init(endpoints: [node.url], token: "secret"),
      model: ChatModel(.init(address: try #require(ChatAddress(server.url)), model: "small")),
      breaker: ModelBreaker())
    try PanelMember(settings, of: "swarm") { _ in }.run(isOnce: true)
    return (node.requests.compactMap { JSONValue(parsing: $0.body) }, server.requests.map(\.body))
  }

  @Test(
    arguments: [
      ("It is Canberra.\nFinal answer: Canberra", "It is Canberra.", "Canberra"),
      ("It is 4.\r\n\r\n**Final Answer:** 4\r\n", "It is 4.", "4"),
      ("It is 4.\n**Final answer: 4**", "It is 4.", "4"),
      ("Halve 14. Final answer: 7", "Halve 14.\n\n7", "7"), ("Final answer: yes", "yes", "yes"),
      (
        "Sydney or Canberra.\nFinal answer: Canberra", "Sydney or Canberra.\n\nCanberra", "Canberra"
      ),
      ("Final answer: [0,1] U [2,3]", "[0,1] U [2,3]", "[0,1] U [2,3]"),
      ("Final answer: __init__", "__init__", "__init__"),
      ("Keep none of it.\nFinal answer: None.", "Keep none of it.", nil),
      ("Be brief.</think>391", "391", nil), ("<think>Is `</think>` a tag?</think>Yes", "Yes", nil),
      ("End with </think> here", "End with </think> here", nil),
      ("No one knew.\nFinal answer: No", "No one knew.\n\nNo", "No"),
      ("The root is -2.\nFinal answer: 2", "The root is -2.\n\n2", "2"),
      ("Roses are red\nFinal answer: N/A", "Roses are red", nil),
      ("<think>Hm.</think>\nHello", "Hello", nil),
      ("    x <| f\nUse <think> tags.", "    x <| f\nUse <think> tags.", nil),
      ("Final answer: a\nOr rather b.", "Final answer: a\nOr rather b.", nil),
    ] as [(String, String, String?)])
  func `the value is extracted from the last line, and the content keeps the answer`(
    reply: String, content: String, value: String?
  ) throws {
    let sent = try #require(try draft((200, chat(reply))).sent.first)
    #expect(
      sent["content"]?.string == content && sent["value"]?.string == value, "\(sent.compactText)")
  }

  @Test(arguments: [
    "So.\nThe final answer is $\\boxed{42}$.", "So.\n### Final Answer\n42",
    "So.\nThe final answer is **42**.",
    "**Final Answer**\n\\[\n\\boxed{42}\n\\]", "So.\nFinal answer: 42\n\nHope this helps!",
  ]) func `other endings yield the value and stay in the content`(reply: String) throws {
    let sent = try #require(try draft((200, chat(reply))).sent.first)
    #expect(sent["content"]?.string == reply && sent["value"] == "42", "\(sent.compactText)")
  }

  @Test func `a conversation is adapted to what the server demands`() throws {
    let prompt = """
      {"stop":["END"],"messages":[{"role":"user","content":"?"},{"role":"system","content":"!"},
      {"role":"assistant","tool_calls":[{"id":"call_1"}]},{"role":"tool","tool_call_id":"call_1"}]}
      """
    let (sent, calls) = try draft(
      (400, "Unsupported parameter: 'stop'"), (400, "System message must be at the beginning"),
      (400, "missing a thought_signature"), (400, "Missing reasoning_content"),
      (400, "id must have a length of 9"),
      (200, chat("4 END 5")), prompt: prompt)
    let last = try #require(JSONValue(parsing: calls.last ?? ""))
    let messages = last["messages"]?.array ?? []
    try #require(messages.map { $0["role"] } == ["system", "user", "assistant", "tool"])
    let call = try #require(messages[2]["tool_calls"]?.array?.first)
    #expect(call["id"]?.string?.count == 9 && call["id"] == messages[3]["tool_call_id"])
    #expect(call["extra_content"] != nil && messages[2]["reasoning_content"] != nil)
    #expect(last["stop"] == nil && sent.map { $0["content"] } == ["4"])
  }

  @Test func `the final answer line is kept if the caller asks for it`() throws {
    let sent = try draft(
      (200, chat("Thought: 4\nFinal Answer: 4")), question: "End with Final Answer: x"
    ).sent
    #expect(sent.map { $0["content"] } == ["Thought: 4\nFinal Answer: 4"])
  }

  @Test func `a node failure retries the submission but not the model call`() throws {
    let (sent, calls) = try draft((200, chat("4")), statuses: [504, 404])
    #expect(sent.map { $0["content"] } == ["4", "4", "4"] && calls.count == 1)
  }

  @Test func `a rejected draft is retried once, and then the member passes`() throws {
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
