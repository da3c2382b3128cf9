import GraphQLText
import JSONText
import Testing

/// Tests of executing valid documents against fake questions and agents.
struct GraphQLExecutionTests {
  /// Runs a request and records the loads of each level.
  private static func run(
    _ document: String, operation: String? = nil, _ variables: String = "null",
    load: (String, GraphQLCall) -> Result<JSONValue, GraphQLError> = resolve
  ) throws -> (answer: JSONValue, levels: [[String]]) {
    let (schema, loads) = SchemaReader.golden
    let request = GraphQLRequest(
      document, operation: operation, variables: try JSONValue.parse(Array(variables.utf8)))
    var execution: GraphQLExecution
    do throws(GraphQLRefusal) {
      execution = GraphQLExecution(try GraphQLPlan(request, for: schema))
    } catch {
      return (try JSONValue.parse(error.response), [])
    }
    var levels: [[String]] = []
    while !execution.calls.isEmpty {
      levels.append(execution.calls.map { loads[$0.load] })
      execution.resume(execution.calls.map { load(loads[$0.load], $0) })
    }
    return (try JSONValue.parse(execution.response), levels)
  }

  private static func resolve(
    _ name: String, _ call: GraphQLCall
  ) -> Result<JSONValue, GraphQLError> {
    let arguments = JSONValue.object(call.arguments)
    switch name {
    case "Query.question", "Answer.question":
      let id = arguments["id"]?.string ?? "q"
      if id == "none" {
        return .failure(GraphQLError("There is none.", extensions: ["status": .integer(404)]))
      }
      return .success([
        "id": .string(id), "text": "Why?", "status": "OPEN", "asker": "ada", "choices": ["a", "b"],
      ])
    case "Query.questions":
      let limit = arguments["pagination"]?["limit"]?.integer ?? 2
      return .success([
        "nodes": .array((0..<limit).map { ["id": .string("q\($0)"), "asker": "ada"] })
      ])
    case "Question.answers", "Agent.answers":
      return .success(["nodes": [["agent": "bob", "value": "a"], ["agent": "eve", "value": "b"]]])
    case "Question.asker": return .success(["name": call.parent["asker"] ?? .null])
    case "Answer.agent": return .success(["name": call.parent["agent"] ?? .null])
    case "Mutation.postQuestion": return .success(["id": arguments["body"]?["text"] ?? .null])
    default: return .success(.null)
    }
  }

  /// Returns the response as compact JSON.
  private static func text(_ document: String, _ variables: String = "null") throws -> String {
    String(decoding: try run(document, variables).answer.compact, as: UTF8.self)
  }

  @Test func `each level is loaded in one batch, and the response keeps the request's order`()
    throws
  {
    let (response, levels) = try GraphQLExecutionTests.run(
      """
      { questions { nodes { asker { name } answers { nodes { value who: agent { name } } } id } }
        __typename }
      """)
    #expect(levels.map(\.count) == [1, 4, 4])
    let question =
      #"{"asker":{"name":"ada"},"answers":{"nodes":[{"value":"a","who":{"name":"bob"}},"#
      + #"{"value":"b","who":{"name":"eve"}}]},"id":"q"#
    #expect(
      String(decoding: response.compact, as: UTF8.self)
        == #"{"data":{"questions":{"nodes":["# + question + #"0"},"# + question
        + #"1"}]},"__typename":"Query"}}"#)
  }

  @Test func `selections with one response key are merged, and skip and include apply`() throws {
    let document =
      """
      query ($yes: Boolean = true) {
        question(id: 5) { ...F text @skip(if: $yes) asker @include(if: false) { name }
          asker @include(if: $yes) { __typename } ... @include(if: $yes) { choices } }
      }
      fragment F on Question { id asker { name } }
      """
    #expect(
      try GraphQLExecutionTests.text(document)
        == #"{"data":{"question":{"id":"5","asker":{"name":"ada","__typename":"Agent"},"#
        + #""choices":["a","b"]}}}"#)
    #expect(
      try GraphQLExecutionTests.text(document, #"{"yes":false}"#)
        == #"{"data":{"question":{"id":"5","asker":{"name":"ada"},"text":"Why?"}}}"#)
    #expect(
      try GraphQLExecutionTests.text("{ question(id: 5) { id @skip(if: true) } }")
        == #"{"data":{"question":{}}}"#)
  }

  @Test func `a failed load yields null and an error with its path`() throws {
    #expect(
      try GraphQLExecutionTests.text(
        "{ a: question(id: 1) { id }\n b: question(id: \"none\") { id } }")
        == #"{"errors":[{"message":"There is none.","locations":[{"line":2,"column":2}],"#
        + #""path":["b"],"extensions":{"status":404}}],"data":{"a":{"id":"1"},"b":null}}"#)
    let (response, _) = try GraphQLExecutionTests.run("{ questions { nodes { asker { name } } } }")
    {
      $0 == "Question.asker" ? .failure(GraphQLError("No.")) : GraphQLExecutionTests.resolve($0, $1)
    }
    #expect(
      response["errors"]?.array?.map { $0["path"] } == [
        ["questions", "nodes", .integer(0), "asker"], ["questions", "nodes", .integer(1), "asker"],
      ])
  }

  @Test func `mutations run serially, each with its subselections`() throws {
    let (response, levels) = try GraphQLExecutionTests.run(
      """
      mutation { a: postQuestion(body: {text: "x"}) { id }
        b: postQuestion(body: {text: "y"}) { id } }
      """
    )
    #expect(levels == [["Mutation.postQuestion"], ["Mutation.postQuestion"]])
    #expect(response["data"] == ["a": ["id": "x"], "b": ["id": "y"]])
  }

  @Test(arguments: [
    (#"{}"#, "Variable '$id' of required type 'ID!' was not provided."),
    (#"{"id":null}"#, "Expected value of non-null type 'ID!' not to be null."),
    (#"{"id":1.5}"#, "ID cannot represent value: 1.5"),
    (#"{"id":1,"f":{"x":1}}"#, "not to include unknown field 'x'."),
    (
      #"{"id":1,"f":{"category":"fun"}}"#, "at category: Value \"fun\" does not exist in 'Category'"
    ),
    (#"{"id":1,"p":{"limit":2147483648}}"#, "at limit: Int cannot represent value: 2147483648"),
  ])
  func `variable values are checked against their types`(variables: String, message: String) throws
  {
    let document =
      """
      query ($id: ID!, $f: QuestionFilters, $p: Pagination) {
        question(id: $id) { id } questions(filters: $f, pagination: $p) { eventsAfter } }
      """
    let (response, _) = try GraphQLExecutionTests.run(document, variables)
    let found = response["errors"]?.array?.first?["message"]?.string ?? ""
    #expect(found.contains(message), "\(found)")
    #expect(response["data"] == nil)
  }

  @Test func `arguments are coerced, and omitted ones stay absent`() throws {
    var seen: [JSONMember] = []
    _ = try GraphQLExecutionTests.run(
      """
      mutation ($c: [String!], $n: Int, $t: Float = 1e3) { postQuestion(body: {
        text: "x", choices: $c, minimumAnswers: $n, deadlineSeconds: $t, category: creative
      }) { id } }
      """, #"{"c":"one"}"#
    ) {
      seen = $1.arguments
      return .success(.null)
    }
    #expect(
      String(decoding: JSONValue.object(seen).compact, as: UTF8.self)
        == #"{"body":{"text":"x","choices":["one"],"deadlineSeconds":1e3,"category":"creative"}}"#)
  }

  @Test func `an operation is selected by name`() throws {
    let document = "query A { question(id: 1) { id } } query B { question(id: 2) { id } }"
    #expect(
      try GraphQLExecutionTests.run(document, operation: "B").answer["data"]
        == ["question": ["id": "2"]])
    for (name, message) in [
      ("C", "Unknown operation named 'C'."),
      (nil, "Must provide operation name if query contains multiple operations."),
    ] {
      let (response, _) = try GraphQLExecutionTests.run(document, operation: name)
      #expect(response["errors"]?.array?.first?["message"]?.string == message)
    }
  }

  @Test func `response size is bounded, and the error has the path that exceeded it`() throws {
    let text = String(repeating: "x", count: 1_000)
    let (response, levels) = try GraphQLExecutionTests.run(
      "{ a: questions { nodes { text asker { name } } } b: question(id: 1) { id } }"
    ) {
      $0 == "Query.questions"
        ? .success(["nodes": .array(Array(repeating: ["text": .string(text)], count: 3_000))])
        : GraphQLExecutionTests.resolve($0, $1)
    }
    #expect(levels.count == 1)
    #expect(response["data"] == ["a": .null, "b": .null])
    #expect(response["errors"]?.array?.count == 1)
    #expect(response["errors"]?.array?.first?["path"] == ["a"])
  }

  // MARK: Introspection

  @Test func `introspection describes the schema`() throws {
    #expect(
      try GraphQLExecutionTests.text(
        """
        { __type(name: "Pagination") { kind inputFields { name defaultValue type { name } } }
          field: __type(name: "Answer") {
            fields(includeDeprecated: true) { name type { kind ofType { name kind } } } }
          none: __type(name: "[Answer]") { name } }
        """
      ).hasPrefix(
        #"{"data":{"__type":{"kind":"INPUT_OBJECT","inputFields":[{"name":"limit","#
          + #""defaultValue":"20","type":{"name":"Int"}},{"name":"cursor","defaultValue":null,"#
          + #""type":{"name":"String"}}]},"field":{"fields":[{"name":"value","#
          + #""type":{"kind":"NON_NULL","ofType":{"name":"String","kind":"SCALAR"}}},"#))
    let (response, levels) = try GraphQLExecutionTests.run(
      """
      { __schema { queryType { name } subscriptionType { name } types { name fields { name } }
        directives { name args { name type { ofType { name } } } } } }
      """)
    #expect(levels.isEmpty)
    let schema = response["data"]?["__schema"]
    #expect(schema?["queryType"] == ["name": "Query"])
    #expect(schema?["types"]?.array?.count == SchemaReader.golden.schema.types.count)
    #expect(
      schema?["directives"]?.array?.first?["args"] == [
        ["name": "if", "type": ["ofType": ["name": "Boolean"]]]
      ])
  }
}
