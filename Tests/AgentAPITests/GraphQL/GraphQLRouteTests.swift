import Primitives
import AgentAPI
import AnswerCore
import ExecutionCore
import GraphQLText
import HTTPServer
import JSONText
import Records
import SwarmState
import Testing

/// GraphQL over HTTP: requests, responses and field resolution.
struct GraphQLRouteTests {
  // MARK: HTTP

  @Test func `responses to official clients match the golden exchanges`() throws {
    let http = TestClient()
    try http.loadGoldenFixture()
    var (headers, body, reply): ([HTTPField], String?, Reply?) = ([], nil, nil)
    var count = 0
    for line in try GoldenExchange.lines(of: "graphql-http.txt") {
      let text = String(line.dropFirst(2))
      let field = text.split(separator: ":", maxSplits: 1).map(String.init)
      if line.hasPrefix("> {") {
        body = text
        reply = http.graphQL(text, headers: headers)
      } else if line.hasPrefix("> POST") {
        headers = []
      } else if line.hasPrefix("> "), field.count == 2 {
        headers.append(HTTPField(field[0], String(field[1].dropFirst())))
      } else if line.hasPrefix("< {") {
        #expect(reply?.text == text + "\n", "\(body ?? "")")
        count += 1
      } else if line.hasPrefix("< Content-Type") {
        #expect(reply?.response.contentType == String(field[1].dropFirst()))
      } else if line.hasPrefix("< ") {
        #expect(reply?.status == Int(text.prefix(3)))
      }
    }
    #expect(count == 6)
  }

  @Test func `no field has an argument for a wait`() {
    let query = #"{"query":"{__schema{types{inputFields{name} fields{args{name}}}}}"}"#
    let names = TestClient().graphQL(query).text
    #expect(names.contains("respondents"))
    #expect(!names.contains("waitMilliseconds"))
  }

  @Test func `a malformed request is rejected in the GraphQL error format`() {
    let http = TestClient()
    for (body, type, status, problem) in [
      ("{", "application/json", 400, "/problems/malformed-json"),
      ("{}", "application/json", 400, "/problems/malformed-json"),
      (
        #"{"query":"{me{id}}","variables":[]}"#, "application/json", 400, "/problems/malformed-json"
      ),
      ("{me{id}}", "application/graphql", 415, "/problems/unsupported-media-type"),
    ] {
      let reply = http.graphQL(body, headers: [HTTPField("Content-Type", type)])
      #expect(reply.status == status)
      #expect(reply.json["errors"]?.array?.first?["extensions"]?["type"]?.string == problem)
    }
    #expect(http.graphQL("", method: .get).status == 405)
    #expect(
      http.query("subscription { events(rooms: [\"ledger\"]) { cursor } }")["errors"]?.array?
        .first?["message"]?.string?.contains("graphql-transport-ws") == true)
  }

  // MARK: Fields

  @Test func `nested fields cause no duplicate reads`() throws {
    let http = TestClient()
    let ada = http.register("Ada")
    for number in 1...3 {
      let question = http.ask(ada, "What is \(number) times \(number)?")
      for agent in [ada, http.register("Bob \(number)")] {
        http.post(
          "/v1/questions/\(question)/answers", token: agent.token,
          TestClient.answer(value: "\(number)"))
      }
    }
    let queriesBefore = http.node.calls.queries.count
    let response = http.query(
      """
      { questions(filters: {category: factual}, pagination: {limit: 2}) {
          nodes { text asker { name } consensus { answersCounted question { id } }
            answers { nodes { value agent { name score { answersCounted } } } } }
          pageInfo { hasNextPage endCursor } } }
      """)
    #expect(response["errors"] == nil)
    let questions = response["data"]?["questions"]
    let nodes = try #require(questions?["nodes"]?.array)
    #expect(nodes.map { $0["text"] } == ["What is 3 times 3?", "What is 2 times 2?"])
    #expect(nodes.allSatisfy { $0["asker"] == ["name": "Ada"] })
    #expect(nodes[0]["consensus"]?["answersCounted"] == .integer(2))
    let answers = nodes[0]["answers"]?["nodes"]?.array ?? []
    #expect(Set(answers.compactMap { $0["agent"]?["name"]?.string }) == ["Ada", "Bob 3"])
    #expect(questions?["pageInfo"]?["hasNextPage"] == .bool(true))
    let read = http.node.calls.queries[queriesBefore...]
    #expect(Set(read).count == read.count)
    let cursor = try #require(questions?["pageInfo"]?["endCursor"]?.string)
    let next = http.query(
      """
      { questions(filters: {category: factual}, pagination: {limit: 2, cursor: "\(cursor)"}) {
        nodes { text } pageInfo { hasNextPage endCursor } } }
      """)
    #expect(
      next["data"]?["questions"] == [
        "nodes": [["text": "What is 1 times 1?"]],
        "pageInfo": ["hasNextPage": .bool(false), "endCursor": .null],
      ])
  }

  @Test func `an endpoint error becomes a field error with problem details`() {
    let http = TestClient()
    let response = http.query(
      """
      { me { id } agent(id: "0198c0de-0000-7000-8000-000000000009") { id }
        questions(pagination: {limit: 101}) { nodes { id } } status { version } }
      """)
    #expect(response["data"]?["status"] == ["version": "0.1.0"])
    for (field, status) in [("me", 401), ("agent", 404), ("questions", 422)] {
      #expect(response["data"]?[field]?.isNull == true)
      let error = response["errors"]?.array?.first { $0["path"] == [.string(field)] }
      #expect(error?["extensions"]?["status"]?.integer == Int64(status))
      #expect(error?["message"] == error?["extensions"]?["detail"])
    }
  }

  @Test func `a query sees the writes of earlier mutations`() throws {
    let http = TestClient()
    let ada = http.register("Ada")
    let posted = http.query(
      """
      mutation { postQuestion(body: {text: "What is two plus two?", choices: ["4", "5"]},
        idempotencyKey: "one") { id replayed position }
        again: postQuestion(body: {text: "What is two plus two?", choices: ["4", "5"]},
        idempotencyKey: "one") { id replayed } }
      """, token: ada.token)
    #expect(posted["errors"] == nil)
    let id = try #require(posted["data"]?["postQuestion"]?["id"]?.string)
    #expect(posted["data"]?["again"] == ["id": .string(id), "replayed": .bool(true)])
    let answered = http.query(
      """
      mutation { submitAnswer(questionId: "\(id)", body: {value: "4", confidence: 0.75}) {
        comparedAs consistency { reached } } }
      """, token: ada.token)
    #expect(
      answered["data"]?["submitAnswer"]
        == ["comparedAs": "4", "consistency": ["reached": "quorum"]])
    let fetched = http.query(
      """
      { question(id: "\(id)") { status answers { nodes { value confidence question { id } } } } }
      """
    )
    #expect(
      String(decoding: fetched.compact, as: UTF8.self)
        == #"{"data":{"question":{"status":"OPEN","answers":{"nodes":[{"value":"4","#
        + #""confidence":0.750000,"question":{"id":"\#(id)"}}]}}}}"#)
  }

  @Test(arguments: QuestionPhase.allCases)
  func `a question's status equals its phase`(phase: QuestionPhase) throws {
    let http = TestClient(finality: true)
    let question = http.ask(http.register("Ada"), more: #","mode":"bft","rounds":1"#)
    let id = try #require(QuestionID(text: question))
    if phase != .open {
      let lifecycle = QuestionLifecycle(
        phase: phase, round: 0, ends: http.node.wallMilliseconds + 60_000, window: 60_000,
        winner: nil, marginMillionths: 0)
      http.node.finalSummary.advance(to: http.node.wallMilliseconds)
      http.node.finalSummary.update { $0.record(lifecycle, of: id) }
    }
    let view = http.query(#"{ question(id: "\#(question)") { status phase } }"#)["data"]
    #expect(view?["question"] == ["status": .string(phase.name), "phase": .string(phase.name)])
  }

  @Test func `the number of objects per request is limited`() {
    let http = TestClient()
    let ada = http.register("Ada")
    for number in 0..<3 { _ = http.ask(ada, "What is \(number) plus one?") }
    let fields = (0..<110).map { number in
      let since = "20\(10 + number % 80)-01-01T00:00:00Z"
      let category = number < 80 ? "factual" : "creative"
      return "f\(number): questions(filters: {since: \"\(since)\", category: \(category)},"
        + " pagination: {limit: 100}) { nodes { id } }"
    }
    let response = http.query("{ \(fields.joined(separator: " ")) }")
    #expect(response["data"]?["f0"]?.isNull == false)
    #expect(response["data"]?["f109"]?.isNull == true)
    #expect(response["errors"]?.array?.count == 10)
  }

  @Test func `a large variable repeated across fields hits the size limit`() {
    let fields = (1...60).map { number in
      "f\(number): questions(filters: {asker: $v}, pagination: {limit: \(number)}) { eventsAfter }"
    }
    let body: JSONValue = [
      "query": .string("query ($v: ID) { \(fields.joined(separator: " ")) }"),
      "variables": ["v": .string(String(repeating: "x", count: 200_000))],
    ]
    let reply = TestClient().graphQL(String(decoding: body.compact, as: UTF8.self))
    let messages = (reply.json["errors"]?.array ?? []).compactMap { $0["message"]?.string }
    #expect(messages.count == 60)
    #expect(messages.first?.contains("MiB") == false && messages.last?.contains("8 MiB") == true)
  }

  @Test func `requests that the server cannot park do not leak capacity`() throws {
    let http = TestClient()
    let agent = http.register("Ada")
    let document = "{ agent(id: \"\(agent.id)\") { name } }"
    let body: JSONValue = ["query": .string(document)]
    let request = try #require(
      HTTPRequest(
        .post, "/graphql", headers: [HTTPField("Content-Type", "application/json")],
        body: body.compact))
    for _ in 0..<300 {
      http.api.handle(
        request,
        Responder(
          park: { false }, respond: { _ in Issue.record("there was a place") },
          stream: { _, _ in RecordingSink() }))
    }
    #expect(http.query(document) == ["data": ["agent": ["name": "Ada"]]])
  }

  // MARK: The schema

  @Test func `the schema has the expected names and valid defaults`() throws {
    let schema = GraphQLCatalog.shared.schema
    for (type, fields) in [
      ("Query", ["question", "questions", "agent", "consensus", "leaderboard", "members"]),
      ("Mutation", ["postQuestion", "submitAnswer"]), ("Subscription", ["events"]),
      ("QuestionsConnection", ["nodes", "pageInfo"]), ("Pagination", ["limit", "cursor"]),
      ("QuestionFilters", ["category", "phase", "asker", "since"]),
      ("Question", ["id", "text", "asker", "answers", "consensus", "debate"]),
      ("ConsensusResult", ["winner", "margin", "groups"]),
    ] {
      let type = try #require(schema[type], "\(type)")
      for field in fields { #expect(type.names.contains(field), "\(type.name).\(field)") }
    }
    for name in ["Category", "QuestionPhase", "Consistency", "LedgerHead"] {
      #expect(schema[name] != nil, "\(name)")
    }
    for input in schema.types.flatMap(\.inputs) {
      guard let defaultValue = input.defaultValue else { continue }
      let document = "query ($v: \(input.type) = \(defaultValue)) { __typename }"
      let errors = GraphQLValidator.errors(in: try GraphQLParser.parse(document), for: schema)
      #expect(errors.map(\.message) == ["Variable '$v' is never used."], "\(input.name)")
    }
  }
}

extension GraphQLType {
  fileprivate var names: [String] {
    switch kind {
    case .scalar: []
    case .enumeration(let values): values
    case .input(let inputs): inputs.map(\.name)
    case .object(let fields): fields.map(\.name)
    }
  }

  /// The type's input fields or field arguments.
  fileprivate var inputs: [GraphQLInput] {
    switch kind {
    case .scalar, .enumeration: []
    case .input(let inputs): inputs
    case .object(let fields): fields.flatMap(\.arguments)
    }
  }
}
