import AnswerCore
import JSONText
import Primitives
import Testing

/// The vote on each field of structured answers, and its early end.
struct FieldOutcomeTests {
  private static let flags = #""a":{"type":"boolean"},"b":{"type":"boolean"}"#
  private static let text = #""why":{"type":"string"}"#
  private static let set = #""s":{"type":"array","items":{"enum":["x","y","z"]},"maxItems":2}"#
  private static let inner = """
    "o":{"type":["object","null"],"properties":{"c":{"enum":[1,2,3]},\(text)}}
    """

  private func schema(_ properties: String...) throws -> AnswerSchema {
    try #require(AnswerSchema(text: #"{"properties":{\#(properties.joined(separator: ","))}}"#))
  }

  private func count(
    _ answers: [String], in schema: AnswerSchema, by threshold: VoteThreshold = .heads(2),
    weights: [Int64]? = nil, missing: Int = 0
  ) -> FieldOutcome {
    FieldOutcome(
      answers.map(schema.ballot), weights: weights ?? answers.map { _ in 1 }, in: schema,
      threshold: threshold, missing: missing)
  }

  @Test func `a majority wins each field, although no two answers are equal`() throws {
    let answers = [#"{"a":true,"b":false}"#, #"{"a":false,"b":true}"#, #"{"a":true,"b":true}"#]
    let outcome = count(answers, in: try schema(Self.flags))
    #expect(outcome.value == #"{"a":true,"b":true}"#)
    #expect(outcome.representative == 2 && outcome.supporters == 2)
    let first = JSONValue(parsing: outcome.fields)?.array?.first?.compactText
    #expect(first == #"{"path":"a","value":true,"decided":true,"votes":2,"share":0.666666}"#)
  }

  @Test func `one disputed field leaves the question undecided, and is named`() throws {
    let answers = [#"{"a":true,"b":false}"#, #"{"a":true,"b":true}"#]
    let outcome = count(answers, in: try schema(Self.flags), by: .heads(3), missing: 1)
    #expect(!outcome.isDecided && outcome.value.isEmpty && outcome.isOutOfReach)
    let complete = count(answers, in: try schema(Self.flags))
    let decided = JSONValue(parsing: complete.fields)?.array?.map { $0["decided"]?.bool }
    #expect(decided == [true, false])
  }

  @Test(arguments: [([1, 1, 1], false), ([3, 2, 2], true)] as [([Int64], Bool)])
  func `a weighted field needs more than two thirds`(weights: [Int64], isDecided: Bool) throws {
    let answers = [#"{"a":true}"#, #"{"a":true}"#, #"{"a":false}"#]
    let outcome = count(answers, in: try schema(Self.flags), by: .twoThirds, weights: weights)
    #expect(outcome.isDecided == isDecided && !outcome.isAssured && !outcome.isOutOfReach)
  }

  @Test func `each member of a set is a vote, and the set must have a valid size`() throws {
    let schema = try schema(Self.set)
    let outcome = count([#"{"s":["y","x"]}"#, #"{"s":["x"]}"#, #"{"s":[]}"#], in: schema)
    #expect(outcome.value == #"{"s":["x"]}"#)
    let paths = JSONValue(parsing: outcome.fields)?.array?.map { $0["path"]?.string }
    #expect(paths == ["s", "s.x", "s.y"])
    let cycle = [#"{"s":["x","y"]}"#, #"{"s":["y","z"]}"#, #"{"s":["x","z"]}"#]
    #expect(!count(cycle, in: schema).isDecided)
  }

  @Test(arguments: [
    ("number", ["1", "2.5", "90"], "2.5"), ("number", ["1", "2"], "1.5"),
    ("integer", ["2", "1"], "1"), ("number", ["-1e-3", "-2E2", "0"], "-0.001"),
    ("integer", ["9007199254740993", "9007199254740993", "1"], "9007199254740993"),
  ])
  func `a number is the median, and waits for all`(type: String, numbers: [String], median: String)
    throws
  {
    let schema = try schema(#""n":{"type":"\#(type)"}"#)
    let outcome = count(numbers.map { #"{"n":\#($0)}"# }, in: schema, missing: 1)
    #expect(outcome.value == #"{"n":\#(median)}"# && !outcome.isAssured)
  }

  @Test func `a field within an object needs the votes of the whole electorate`() throws {
    let schema = try schema(Self.inner)
    let split = [#"{"o":{"c":1}}"#, #"{"o":{"c":2}}"#, #"{"o":null}"#]
    #expect(!count(split, in: schema).isDecided)
    #expect(count([#"{"o":{"c":1}}"#, "{}", #"{"o":null}"#], in: schema).value == #"{"o":null}"#)
  }

  @Test func `a question is undecided if no answer has all the objects with free text`() throws {
    let names = ["p", "q", "r"]
    let objects = names.map { Self.inner.replacing("\"o\"", with: "\"\($0)\"") }
    let answers = names.map { omitted in
      let given = names.filter { $0 != omitted }.map { #""\#($0)":{"c":1}"# }
      return "{\(given.joined(separator: ","))}"
    }
    #expect(!count(answers, in: try schema(objects.joined(separator: ","))).isDecided)
  }

  @Test func `an answer that does not fit supports nothing`() throws {
    let schema = try schema(Self.flags)
    let outcome = count(["garbage", #"{"a":1}"#, #"{"a":true}"#], in: schema, by: .twoThirds)
    #expect(!outcome.isDecided && outcome.representative == 2)
    #expect(count([], in: schema).representative == nil)
  }

  @Test func `free text waits for an answer that agrees in every field`() throws {
    let answers = [
      #"{"a":true,"b":true,"s":["x"]}"#, #"{"a":true,"b":false,"s":[]}"#,
      #"{"a":false,"b":true,"s":[]}"#, #"{"a":true,"b":true,"s":["y"]}"#,
    ]
    let closed = count(answers, in: try schema(Self.flags, Self.set), by: .heads(3), missing: 1)
    let withText = try schema(Self.flags, Self.set, Self.text)
    let open = count(answers, in: withText, by: .heads(3), missing: 1)
    #expect(closed.isAssured && open.isDecided && !open.isAssured)
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func `an early end gives the value of all the answers, in any order`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed, purpose: "structured answers")
    let schemas = try [
      schema(Self.flags, Self.set, Self.inner, Self.text), schema(Self.flags, Self.set),
    ]
    var assuredCount = 0
    var lostCount = 0
    for round in 0..<60 {
      let schema = schemas[round % 2]
      let size = 2 + random.next(below: 6)
      let threshold = VoteThreshold.heads(size - random.next(below: (size + 1) / 2))
      // `nil` is a pass.
      var responses = (0..<size).map { _ in
        random.next(below: 10) == 0 ? nil : Self.answer(&random)
      }
      let expected = count(responses.compactMap(\.self), in: schema, by: threshold)
      for _ in 0..<3 {
        for index in responses.indices { responses.swapAt(index, random.next(below: index + 1)) }
        let all = count(responses.compactMap(\.self), in: schema, by: threshold)
        #expect(all.value == expected.value)
        for given in 0..<size {
          let early = count(
            responses.prefix(given).compactMap(\.self), in: schema, by: threshold,
            missing: size - given)
          if early.isAssured {
            assuredCount += 1
            #expect(early.value == expected.value)
            #expect(round % 2 == 1 || early.representative == all.representative)
          }
          if early.isOutOfReach {
            lostCount += 1
            #expect(!expected.isDecided)
          }
        }
      }
    }
    #expect(assuredCount > 0 && lostCount > 0)
  }

  /// Returns an answer whose fields mostly have their first value.
  private static func answer(_ random: inout Xoshiro256) -> String {
    let fields = [
      [#""a":true"#, #""a":false"#], [#""b":false"#, #""b":true"#, #""unknown":0"#],
      [#""s":["x"]"#, #""s":["y","x"]"#, #""s":["y","z"]"#, #""s":[]"#],
      [#""o":{"c":1}"#, #""o":{"c":2}"#, #""o":{}"#, #""o":null"#],
    ]
    let chosen = fields.map { $0[random.next(below: 4) > 0 ? 0 : random.next(below: $0.count)] }
    return "{\(chosen.joined(separator: ","))}"
  }
}
