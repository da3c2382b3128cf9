import GraphQLText
import JSONText
import Testing

/// Tests of parsing and validating documents.
struct GraphQLValidationTests {
  private static let schema = SchemaReader.golden.schema

  /// Returns a document's errors, in order.
  private static func errors(_ document: String) -> [GraphQLError] {
    do throws(GraphQLError) {
      return GraphQLValidator.errors(in: try GraphQLParser.parse(document), for: schema)
    } catch {
      return [error]
    }
  }

  @Test func `validation results match the golden file`() throws {
    let lines = try SchemaReader.text(of: "validation.txt").split(separator: "\n")
    var count = 0
    for (document, verdict) in zip(lines, lines.dropFirst()) where verdict.hasPrefix("=> ") {
      let firstError = GraphQLValidationTests.errors(String(document)).first?.message ?? "ok"
      #expect(firstError == verdict.dropFirst(3), "\(document)")
      count += 1
    }
    #expect(count == 45)
  }

  @Test(arguments: [
    ("", "Unexpected <EOF>.", 1, 1), ("query {", "Expected Name, found <EOF>.", 1, 8),
    ("{a(}", "Expected Name, found '}'.", 1, 4), ("{ }", "Expected Name, found '}'.", 1, 3),
    ("query($a:Int=$b){a}", "Unexpected variable '$b' in constant value.", 1, 14),
    ("{a(b:01)}", "Invalid number, unexpected digit after 0: '1'.", 1, 7),
    ("{a(b:1a)}", "Invalid number, expected digit but got: 'a'.", 1, 7),
    ("{a(b:1.)}", "Invalid number, expected digit but got: ')'.", 1, 8),
    ("{a(b:\"x\ny\")}", "Unterminated string.", 1, 8),
    ("{a(b:\"\\ud83d\")}", "Invalid Unicode escape sequence.", 1, 7),
    ("{a(b:\"\\u{110000}\")}", "Invalid Unicode escape sequence.", 1, 7),
    ("fragment on on X{a}", "Unexpected Name 'on'.", 1, 10),
    ("{... on X}", "Expected '{', found '}'.", 1, 10),
    ("{\r\n  é", "Unexpected character: U+00E9.", 2, 3),
    ("# é\r{ \u{FEFF}a .. }", "Unexpected '.', did you mean '...'?", 2, 6),
    ("hello", "Unexpected Name 'hello'.", 1, 1), ("{a} }", "Unexpected '}'.", 1, 5),
  ])
  func `syntax errors report their location`(
    document: String, message: String, line: Int, column: Int
  ) {
    let firstError = GraphQLValidationTests.errors(document).first
    #expect(firstError?.message == "Syntax Error: " + message)
    #expect(firstError?.location == GraphQLLocation(line: line, column: column))
  }

  @Test func `string escapes are decoded`() throws {
    var lexer = GraphQLLexer(
      #""a\"\\\/\b\f\n\r\t\u00e9\ud83d\ude00\u{1f600}" """"#
        + "\n    one\r\n      \\\"\"\"two\n\n   \n\"\"\"")
    #expect(try lexer.next().kind == .string("a\"\\/\u{8}\u{C}\n\r\té😀😀"))
    #expect(try lexer.next().kind == .string("one\n  \"\"\"two"))
    #expect(try lexer.next().kind == .end)
  }

  @Test func `multiple errors are reported together, deduplicated and with suggestions`() {
    let errors = GraphQLValidationTests.errors(
      """
      { a: agent(id: "1") { ...F } b: agent(id: "1") { ...F }
        questions(filters: {categoy: factual}) { eventAfter } }
      fragment F on Agent { nam }
      """)
    #expect(
      errors.map(\.message) == [
        "Expected value of type 'QuestionFilters' not to include unknown field 'categoy'."
          + " Did you mean 'category'? Found: { categoy: factual }.",
        "Cannot query field 'nam' on type 'Agent'. Did you mean 'name'?",
        "Cannot query field 'eventAfter' on type 'QuestionsConnection'."
          + " Did you mean 'eventsAfter'?",
      ])
    let many = (0..<40).map { "f\($0)" }.joined(separator: " ")
    #expect(
      GraphQLValidationTests.errors("{ \(many) }").count == GraphQLValidator.errorsMax)
  }

  @Test func `duplicate fields are rejected even in untyped input objects`() {
    let errors = GraphQLValidationTests.errors(
      "{ agent(id: 1) { id @include(if: {a: [{b: 1, b: 2}]}) } }")
    #expect(errors.map(\.message).contains("There can be only one input field named 'b'."))
  }

  @Test func `merged fields may list their arguments in any order`() {
    let fields = { (first: String, second: String) in
      GraphQLValidationTests.errors(
        "{ questions(\(first)) { eventsAfter } questions(\(second)) { eventsAfter } }"
      ).count
    }
    let page = #"pagination: {limit: 5, cursor: "x"}"#
    let filters = "filters: {asker: 1, status: OPEN}"
    #expect(
      fields(
        "\(page), \(filters)",
        #"filters: {status: OPEN, asker: 1}, pagination: {cursor: "x", limit: 5}"#) == 0)
    for other in [
      #"filters: {status: OPEN, asker: 2}, \#(page)"#, #"filters: {status: OPEN}, \#(page)"#,
      #"filters: {status: OPEN, asker: "1"}, \#(page)"#, filters,
    ] { #expect(fields("\(page), \(filters)", other) == 1, "\(other)") }
  }

  // MARK: Limits

  @Test func `error messages stay short even for a huge grapheme cluster`() {
    let letter = "e" + String(repeating: "\u{301}", count: 10_000)
    for document in [
      "{ agent(id: 1, x: \"\(letter)\") { id } }", "{ questions(filters: \"\(letter)\") { id } }",
      "{ agent(id: 1) \"\(letter)\" }",
    ] {
      let errors = GraphQLValidationTests.errors(document)
      #expect(!errors.isEmpty && errors.allSatisfy { $0.message.utf8.count < 1_700 })
    }
  }

  @Test func `exceeding a document limit reports the limit`() {
    let nested = String(repeating: "[", count: 33)
    let deep = String(repeating: "answers { nodes { question { ", count: 5) + "asker { id }"
    for (document, message) in [
      ("#" + String(repeating: "x", count: 65_536), "Document has more than 65536 bytes."),
      ("{" + String(repeating: "a ", count: 4_000), "Document contains more than 4000 tokens."),
      ("{ a(b: \(nested)", "More than 32 levels of braces and brackets."),
    ] {
      #expect(
        GraphQLValidationTests.errors(document).map(\.message) == ["Syntax Error: " + message])
    }
    #expect(
      GraphQLValidationTests.errors(
        "{ question(id: 1) { \(deep) } }" + String(repeating: " }", count: 15)
      ).map(\.message) == ["Fields are nested more than 15 levels deep."])
  }

  @Test func `a short document with an excessive fragment expansion is rejected`() {
    let fragments = (1...30).map {
      "fragment F\($0) on Agent { a: answers { nodes { agent { ...F\($0 + 1) } } }"
        + " b: answers { nodes { agent { ...F\($0 + 1) } } } }"
    }
    #expect(
      GraphQLValidationTests.errors(
        "{ agent(id: 1) { ...F1 } } fragment F31 on Agent { id }"
          + fragments.joined(separator: " ")
      ).map(\.message) == ["Fields are nested more than 15 levels deep."])
    let wide = (1...11).map {
      "fragment F\($0) on Agent { a\($0): score { ...S } ...F\($0 + 1) }"
    }
    let fields = (0..<200).map { "s\($0): correct" }.joined(separator: " ")
    #expect(
      GraphQLValidationTests.errors(
        "{ agent(id: 1) { ...F1 } } fragment F12 on Agent { id }"
          + " fragment S on Score { \(fields) }" + wide.joined(separator: " ")
      ).map(\.message) == ["The document has more than 2000 selections, with fragments spread."])
  }

  // MARK: Fuzzing

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `a mutated document is either rejected with errors or executable`(
    seed: UInt64
  ) throws {
    let documents = try SchemaReader.text(of: "validation.txt").split(separator: "\n")
      .filter { !$0.hasPrefix("#") && !$0.hasPrefix("=>") }.map { GraphQLMutator.tokens(of: $0) }
    var random = GraphQLMutator(seed: seed)
    var validCount = 0
    for _ in 0..<400 {
      let document = random.mutant(of: documents)
      do throws(GraphQLRefusal) {
        let plan = try GraphQLPlan(GraphQLRequest(document), for: GraphQLValidationTests.schema)
        var execution = GraphQLExecution(plan)
        if !execution.calls.isEmpty {
          execution.resume(execution.calls.map { _ in .success(.null) })
        }
        if execution.calls.isEmpty { #expect(!execution.response.isEmpty) }
        validCount += 1
      } catch {
        #expect(!error.errors.isEmpty)
      }
    }
    #expect(validCount > 10)
  }
}
