import AnswerCore
import JSONText
import Testing

/// The supported subset of JSON Schema, and the part of an answer that it selects.
struct AnswerSchemaTests {
  /// A model as Pydantic 2 describes it.
  private static let pydantic = ##"""
    {"$defs":{"Label":{"enum":["joy","fear"],"title":"Label","type":"string"},
    "Level":{"enum":[1,2,3],"title":"Level","type":"integer"},
    "Risk":{"properties":{"level":{"$ref":"#/$defs/Level","default":1},
    "why":{"title":"Why","type":"string"}},"required":["why"],"title":"Risk","type":"object"}},
    "description":"A review.","properties":{"approve":{"title":"Approve","type":"boolean"},
    "kind":{"const":"review","default":"review","title":"Kind","type":"string"},
    "labels":{"items":{"$ref":"#/$defs/Label"},"type":"array","uniqueItems":true},
    "risk":{"anyOf":[{"$ref":"#/$defs/Risk"},{"type":"null"}],"default":null},
    "main":{"allOf":[{"$ref":"#/$defs/Label"}],"description":"The strongest."},
    "cost":{"anyOf":[{"minimum":0,"type":"number"},{"type":"null"}],"title":"Cost"},
    "due":{"format":"date","type":"string"},"notes":{"items":{"type":"string"},"type":"array"},
    "counts":{"additionalProperties":{"type":"integer"},"type":"object"}},
    "required":["approve","labels","main"],"title":"Review","type":"object"}
    """##

  /// A model as the versions of Zod describe it.
  private static let zod = ##"""
    {"$ref":"#/definitions/A%20B","definitions":{"A B":{"type":"object","properties":{
    "a":{"anyOf":[{"type":"string","const":"x"},{"type":"number","const":2}]},
    "b":{"$ref":"#/definitions/A%20B/properties/a"},"c":{"type":["boolean","null"]},
    "d":{"anyOf":[{"not":{}},{"type":"boolean"}]},
    "e":{"type":"array","items":{"$ref":"#"}}},"required":["a"],"additionalProperties":false}}}
    """##

  private func json(_ text: String) throws -> JSONValue { try #require(JSONValue(parsing: text)) }

  private func projection(of answer: String, in schema: String) throws -> String {
    try AnswerSchema(json(schema)).projection(of: json(answer)).compactText
  }

  private func fault(of schema: String) -> AnswerSchema.Fault? {
    #expect(throws: AnswerSchema.Fault.self) { try AnswerSchema(json(schema)) }
  }

  private func object(_ properties: some Sequence<String>) -> String {
    #"{"type":"object","properties":{\#(properties.joined(separator: ","))}}"#
  }

  @Test func `a projection has defaults, sorted keys and sets, and no free text`() throws {
    let answer = """
      {"main":"joy","labels":["fear","joy","fear"],"approve":true,"notes":["a"],"due":"2026-01-01",
      "risk":{"why":"None."},"cost":2.50,"counts":{"a":1},"other":1}
      """
    let expected = """
      {"approve":true,"cost":2.5,"kind":"review","labels":["joy","fear"],"main":"joy",\
      "risk":{"level":1}}
      """
    #expect(try projection(of: answer, in: Self.pydantic) == expected)
    #expect(try projection(of: expected, in: Self.pydantic) == expected)
  }

  @Test func `an omitted field is null if it is nullable, and otherwise stays omitted`() throws {
    #expect(try projection(of: #"{"a":2.0,"e":[]}"#, in: Self.zod) == #"{"a":2,"c":null}"#)
    #expect(
      try projection(of: #"{"d":false,"b":"x","a":"x"}"#, in: Self.zod)
        == #"{"a":"x","b":"x","c":null,"d":false}"#)
  }

  @Test func `a default that does not fit is ignored`() throws {
    let schema = object([#""a":{"type":"boolean","default":null}"#])
    #expect(try projection(of: "{}", in: schema) == "{}")
  }

  @Test(arguments: [
    (#""approve":"true""#, "$.approve must be one of true, false"),
    (#""approve":null"#, "$.approve must be one of true, false"),
    (#""other":1"#, "$.approve is required"),
    (#""approve":true,"risk":{"level":4}"#, "$.risk.level must be one of 1, 2, 3"),
    (#""approve":true,"risk":[]"#, "$.risk is not an object"),
    (#""approve":true,"cost":"1""#, "$.cost is not a number within range"),
    (#""approve":true,"cost":1e999999999"#, "$.cost is not a number within range"),
  ])
  func `the fault of an answer names its path`(fields: String, message: String) {
    let fault = #expect(throws: AnswerSchema.Fault.self) {
      try projection(of: #"{"labels":[],"main":"joy",\#(fields)}"#, in: Self.pydantic)
    }
    #expect(fault?.text == message)
  }

  @Test(arguments: [
    ("{}", "needs a type"), ("true", "needs a type"), (#"{"type":"bool"}"#, "needs a type"),
    (#"{"type":["integer","string"]}"#, "alternatives"), (#"{"enum":[[1],[2]]}"#, "needs an enum"),
    (#"{"enum":[]}"#, "needs an enum"), (##"{"$ref":"#"}"##, "recursive"),
    (#"{"$ref":"other.json"}"#, "nothing is fetched"),
    (#"{"allOf":[{"type":"integer"},{"minimum":1}]}"#, "allOf of several"),
    (#"{"properties":{"b":{"type":"boolean"}},"if":{}}"#, "uses if"),
    (#"{"properties":{},"anyOf":[{"properties":{"b":{"type":"boolean"}}}]}"#, "both in and beside"),
  ])
  func `an unsupported field is refused with its path and the cause`(field: String, cause: String) {
    let fault = fault(of: object([#""ok":{"type":"boolean"}"#, #""a":\#(field)"#]))
    #expect(fault?.path.hasPrefix("a") == true)
    #expect(fault?.detail.contains(cause) == true, "\(String(describing: fault))")
  }

  @Test(arguments: [
    (#"{"type":"object"}"#, "nothing to decide"),
    (#"{"type":"array","items":{"type":"integer"}}"#, "nothing to decide"),
    (#"{"properties":{"a":{"const":1},"b":{"type":"string"}},"required":["a"]}"#, "nothing to"),
    (#"{"type":"boolean"}"#, "must be an object"),
    (#"{"type":["array","null"],"items":{"enum":[1]}}"#, "must be an object"),
  ])
  func `a root that cannot be decided is refused`(schema: String, cause: String) {
    #expect(fault(of: schema)?.detail.contains(cause) == true)
  }

  @Test func `each limit is reached and not exceeded`() {
    let numbers = { (count: Int) in (0..<count).map(String.init).joined(separator: ",") }
    let letters = { (count: Int) in String(repeating: "a", count: count) }
    let limits: [(Int, (Int) -> [String])] = [
      (AnswerSchema.fieldsMax, { (0..<$0).map { #""f\#($0)":{"type":"boolean"}"# } }),
      (AnswerSchema.membersMax, { [#""a":{"type":"array","items":{"enum":[\#(numbers($0))]}}"#] }),
      (AnswerSchema.optionsMax, { [#""a":{"enum":[\#(numbers($0))]}"#] }),
      (AnswerSchema.labelBytesMax, { [#""\#(letters($0))":{"type":"boolean"}"#] }),
      (AnswerSchema.labelBytesMax, { [#""a":{"enum":["\#(letters($0 - 2))"]}"#] }),
    ]
    for (limit, properties) in limits {
      #expect(AnswerSchema(text: object(properties(limit))) != nil)
      #expect(fault(of: object(properties(limit + 1)))?.detail.contains("\(limit)") == true)
    }
  }

  @Test func `references that multiply are refused after bounded work`() {
    let levels = (0..<14).map { level in
      let branches = repeatElement(##"{"$ref":"#/$defs/\##(level + 1)"}"##, count: 8)
      return #""\#(level)":{"anyOf":[\#(branches.joined(separator: ","))]}"#
    }
    let definitions = (levels + [#""14":{"type":"boolean"}"#]).joined(separator: ",")
    let schema = ##"{"properties":{"a":{"$ref":"#/$defs/0"}},"$defs":{\##(definitions)}}"##
    #expect(fault(of: schema)?.detail.contains("too complex") == true)
  }

  @Test func `an omitted object gets its default, with its free text`() throws {
    let inner = #""properties":{"b":{"type":"boolean"},"t":{"type":"string"}}"#
    let schema = try AnswerSchema(json(object([#""a":{\#(inner),"default":{"b":true,"t":"x"}}"#])))
    #expect(try schema.completed(json("{}")).compactText == #"{"a":{"b":true,"t":"x"}}"#)
  }

  @Test func `the whole value has the decided fields and the answer's free text`() {
    let own = #"{"a":true,"o":{"n":1},"x":true}"#
    let decided = #"{"a":false,"o":{"n":2},"y":1}"#
    let content = #"{"why":"So.","a":true,"o":{"n":1,"t":"Text."},"x":true}"#
    let whole = AnswerSchema.wholeValue(content: content, value: own, decided: decided)
    #expect(whole?.compactText == #"{"why":"So.","a":false,"o":{"n":2,"t":"Text."},"y":1}"#)
    let erased = AnswerSchema.wholeValue(content: "(erased)", value: "", decided: decided)
    #expect(erased?.compactText == decided)
  }

  @Test(arguments: [
    (#""a":{"type":"boolean"},"#, #"{"a":true,"n":2}"#, true),
    (#""a":{"type":"boolean"},"#, #"{"a":false,"n":1}"#, false),
    (#""a":{"type":"boolean"},"#, "[]", false), ("", #"{"n":2}"#, false),
    ("", #"{"n":1.0,"why":"So."}"#, true),
  ])
  func `numbers are graded only if nothing votes`(choice: String, answer: String, isCorrect: Bool) {
    let form = AnswerFormat(.structured).byField
    let truth = #"{"a":true,"n":1}"#
    let matcher = TrueAnswer(
      truth, key: form.key(of: truth), aliases: [], in: form, to: QuestionWords(),
      schema: object([choice + #""n":{"type":"number"}"#]))
    let key = form.key(of: answer)
    let features = AnswerFeatures(of: answer, key: key)
    #expect(matcher.grade(key, features: features, words: nil) == isCorrect)
  }

  @Test func `only structured answers, numbers and dates keep their text`() {
    let kept = { (text: String, form: AnswerFormat) in
      AnswerFeatures(of: text, key: form.key(of: text))?.value
    }
    #expect(kept("[1]", AnswerFormat(.structured)) == "[1]")
    #expect(kept("1,000", AnswerFormat(.integer).bare) == "1,000")
    #expect(kept("3 May 2026", AnswerFormat(.date)) == "3 May 2026")
    #expect(kept("[1]", AnswerFormat(.short).lenient) == nil)
    #expect(kept("3 May 2026", AnswerFormat(.short).lenient) == nil)
  }
}
