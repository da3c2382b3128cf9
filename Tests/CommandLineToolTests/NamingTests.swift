import CommandLineTool
import Configuration
import JSONText
import Platform
import ProgramKit
import ProgramTestKit
import Testing

private let first = "aaaa1111-0000-7000-8000-000000000001"
private let second = "aaaa2222-0000-7000-8000-000000000002"

@Suite struct NamingTests {
  private let node: ScriptedNode

  init() throws {
    let list = #"[{"id":"\#(first)","text":"one","kind":"fact"},{"id":"\#(second)","name":"cafe"}]"#
    node = try ScriptedNode { _ in
      (200, #"{"questions":\#(list),"agents":\#(list),"memories":\#(list),"forgotten":3}"#)
    }
  }

  @Test func `need no lookup when they are complete`() {
    #expect(node.run("agent close \(first.uppercased())").status == 0)
    #expect(node.calls == ["POST /v1/questions/\(first)/close"])
  }

  @Test(arguments: [second, "aaaa2222", "aaaa2", "cafe"])
  func `name the respondents of a question`(respondent: String) {
    #expect(node.run("agent ask Why? --respondents \(first),\(respondent)").status == 0)
    let body = node.server.requests.last?.body ?? ""
    #expect(body.contains(#""respondents":["\#(first)","\#(second)"]"#), "\(body)")
    #expect(node.run("agent ask Why? --respondents ,").status == 64)
  }

  @Test func `resolve to a question and an agent`() {
    #expect(node.run("agent vote aaaa1 AAAA2222-0").status == 0)
    #expect(node.calls.first == "GET /v1/questions?idPrefix=aaaa1&limit=100")
    #expect(node.calls.last == "POST /v1/questions/\(first)/votes")
    #expect(node.server.requests.last?.body == #"{"answerOf":"\#(second)"}"#)
  }

  @Test(arguments: [
    ("agent show aaaa", 1, "is ambiguous; it matches \(first), \(second)"),
    ("agent vote aaaa1 bbbb", 1, "no agent id starts with 'bbbb'"),
    ("agent show zz", 1, "not a valid question id"), ("explain zz", 64, "not a valid question id"),
    ("agent vote aaaa1 zz", 1, "not a valid agent id"), ("memory forget", 64, "either ids or"),
    ("memory forget --tag a --tag b", 64, "cannot be repeated"),
  ])
  func `change nothing unless they are unique`(line: String, status: Int, message: String) {
    let result = node.run(line)
    #expect(result.status == status && result.errors.contains(message), "\(result)")
    #expect(node.calls.allSatisfy { $0.hasPrefix("GET") })
  }

  @Test(arguments: [
    "memory forget \(first) aaaa2222", "agent close aaaa1111", "agent resolve aaaa1111 yes",
    "agent resolve \(first) yes --correct-agent aaaa2222", "agent suspend aaaa2222",
    "agent reinstate aaaa2222", "agent revoke aaaa2222", "agent replace-key aaaa2222",
    "erase agent aaaa2222", "erase question aaaa1111", "agent suspend zz",
  ])
  func `must be whole for a command that is hard to undo`(line: String) {
    let result = node.run(line)
    #expect(result.status == 64 && result.errors.contains("is not a whole"), "\(result)")
    #expect(node.calls.isEmpty)
  }

  @Test(arguments: [
    "memory forget --tag a --swarm=", "kv delete a --dir=", "kv delete a --api=",
    "swarm hosts lab --remove=",
  ])
  func `of a target must not be empty`(line: String) {
    let result = node.run(line)
    #expect(result.status == 64 && result.errors.contains("is empty"), "\(result)")
    #expect(node.calls.isEmpty)
  }

  @Test func `resolve to listed memories`() {
    let listed = node.run("memory list --tag a&b --limit 1")
    #expect(listed.output.contains(first) && !listed.output.contains(second))
    #expect(node.calls == ["GET /v1/memories?space=own&tag=a%26b&limit=100"])
    #expect(node.run("memory forget \(second)").output == "forgotten  1\n")
    #expect(node.calls.last == "DELETE /v1/memories/\(second)")
    #expect(node.run("memory forget --tag ops").output == "forgotten  3\n")
    #expect(node.server.requests.last?.body == #"{"space":"own","tags":["ops"]}"#)
  }
}

@Suite struct NodeNameTests {
  private static let members = Responses.members(
    Responses.member(
      "2bcd0000aa", ["name": "node-10", "role": "learner", "votes": .bool(false), "state": "down"]),
    Responses.member("ffff0000bb", ["name": "node-2", "leader": .bool(true)]))

  private static func makeNode(validators: JSONValue) throws -> ScriptedNode {
    let responses = ["/v1/members": members, "/v1/ledger/validators": validators]
    return try ScriptedNode { request in
      request.method == "DELETE" ? (200, "{}") : Responses.serve(request.path, from: responses)
    }
  }

  @Test(arguments: ["node-2", "2", "ffff0000bb"])
  func `are listed and select a member`(text: String) throws {
    let node = try Self.makeNode(validators: Responses.validators())
    let lines = node.run("member list").output.split(separator: "\n").map { $0.prefix(33) }
    #expect(
      lines.dropFirst() == [
        "node-2   ffff0000  leader   alive", "node-10  2bcd0000  learner  down ",
      ])
    #expect(node.run("member remove ffff0000").status == 64)
    #expect(node.run("member remove \(text)").output == "removed node-2 (ffff0000bb)\n")
    #expect(node.calls.filter { $0.hasPrefix("DELETE") } == ["DELETE /v1/members/ffff0000bb"])
  }

  @Test func `select a validator for removal only with force`() throws {
    let node = try Self.makeNode(validators: Responses.validators("ffff0000bb"))
    let refused = node.run("member remove node-2")
    #expect(refused.status == 1 && refused.errors.contains("is a BFT validator"), "\(refused)")
    #expect(node.calls.allSatisfy { $0.hasPrefix("GET") })
    #expect(node.run("member remove node-10").status == 0)
    #expect(node.run("member remove node-2 --force").status == 0)
  }

  @Test func `are not removed if the list of validators is malformed`() throws {
    let node = try Self.makeNode(validators: Responses.validators().merging(["validators": nil]))
    let refused = node.run("member remove node-2")
    #expect(refused.status == 1)
    #expect(refused.errors.contains("GET /v1/ledger/validators lacks validators"), "\(refused)")
    #expect(node.calls.allSatisfy { $0.hasPrefix("GET") })
  }

  @Test func `select a log, or label the merged logs`() throws {
    let directory = try TestDirectory()
    let launcher = NodeLauncher(program: "/bin/false") { _ in [] }
    let nodes = try LocalCluster(creating: directory.path, count: 2, launcher: launcher).file.nodes
    let times = (1...3).map { "2030-01-01T00:00:0\($0).000Z" }
    try Files.create("\(nodes[0].dir)/node.log", Array("\(times[0]) a\n\(times[2]) c\n".utf8))
    try Files.create("\(nodes[1].dir)/node.log", Array("\(times[1]) b\n  more\n".utf8))
    let tool = Tool.standard { _ in 0 }
    #expect(
      tool.transcript("cluster", "logs", "-n3", "--dir", directory.path).output
        == "node-2  \(times[1]) b\nnode-2    more\nnode-1  \(times[2]) c\n")
    #expect(tool.transcript("cluster", "logs", "1000000000", "--dir", directory.path).status == 64)
    for text in ["1", "node-1", String(nodes[0].id.prefix(12))] {
      let result = tool.transcript("cluster", "logs", text, "-n1", "--dir", directory.path)
      #expect(result.output == "\(times[2]) c\n")
    }
  }

  @Test func `tailing a log returns complete lines and survives rotation`() throws {
    let directory = try TestDirectory()
    var tail = LogTail(directory.file("log"))
    #expect(try tail.next().isEmpty)
    let long = (0..<30_000).map { "line \($0)" }
    try Files.create(tail.path, Array((long.joined(separator: "\n") + "\nhalf").utf8))
    #expect(try tail.last(20_000) == Array(long.suffix(20_000)))
    #expect(try tail.next().isEmpty)
    try Files.replace(tail.path, with: Array("new\n".utf8))
    #expect(try tail.next() == ["new"])
  }
}

@Suite struct OutcomeTextTests {
  private let node: ScriptedNode

  init() throws {
    node = try ScriptedNode { request in
      if request.path.hasPrefix("/v1/agents/") {
        return (200, #"{"name":"\#(request.path.hasSuffix(first) ? "Ada" : "Bob")"}"#)
      }
      let body = """
        {"text":"Safe?","phase":"CLOSED","winner":"yes","groups":[
        {"value":"yes","share":0.65249,"weight":1.5,"answers":1},
        {"value":"no","share":0.34751,"weight":0.799,"answers":1}],"answers":[
        {"agent":"\(first)","value":"no","weight":0.799,"confidence":0.9,"correct":0,
        "resolvedAnswers":0},
        {"agent":"\(second)","value":"yes","weight":1.5,"correct":2,"resolvedAnswers":3}],
        "lastWords":[{"agent":"\(first)","group":0}]}
        """
      return (200, body)
    }
  }

  @Test func `is explained with names, values and percentages`() {
    #expect(
      node.run("explain \(first)").output == """
        CLOSED without consensus, leading answer: yes

        ANSWER  SHARE  WEIGHT  AGENTS
        yes     65.2%    1.50       1
        no      34.8%    0.80       1

        AGENT  ID        ANSWER  WEIGHT  TRACK RECORD
        Bob    aaaa2222  yes       1.50  2 of 3 (66.7%)
        Ada    aaaa1111  no        0.80  none yet

        After the debate:
        AGENT  ID        ANSWER
        Ada    aaaa1111  yes

        """)
    #expect(node.calls.count == 3)
  }

  @Test func `is shown as tables, or as JSON`() {
    let output = node.run("agent show \(first)").output
    #expect(output.hasPrefix("Safe?\n") && output.contains("yes     65.2%"), "\(output)")
    #expect(output.contains("Ada    aaaa1111  no           90.0%"), "\(output)")
    #expect(node.run("agent show \(first) -ojson").output.contains(#""consensus": {"#))
  }
}
