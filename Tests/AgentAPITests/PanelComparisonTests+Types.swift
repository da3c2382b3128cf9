import HTTPServer
import JSONText
import Testing

/// Truths whose type differs from that of the drafts.
extension PanelComparisonTests {
  @Test(arguments: [false, true])
  func `a truth of the wrong type is refused, but a boolean may be 0`(asTool: Bool) throws {
    let path = try ask(schema: #"{"properties":{"p":{"type":"boolean"}}}"#, asTool: asTool)
    let replies = try [#"{"p":true}"#, #"{"p":false}"#].map {
      asTool ? try Self.calls("[\($0)]") : JSONValue.string($0)
    }
    panel.replyAll(path, replies[0], replies[0], replies[1])
    for mistyped in [#"{"p":0}"#, #"{"p":"false"}"#] + (asTool ? [] : ["2", #""false""#]) {
      let body: JSONValue = ["value": .string(mistyped)]
      #expect(panel.fixture.send(.put, path + "/truth", body.compactText).status == 422)
    }
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"0"}"#)
    #expect(Self.grades(view) == [false, false, true])
  }

  @Test(arguments: [#"{"a":2,"b":"text"}"#, #"{"a":"two"}"#, #"{"a":null}"#])
  func `a truth that no member has is accepted if its compared types are`(truth: String) throws {
    let schema = #"""
      {"properties":{"a":{"anyOf":[{"type":"integer"},{"type":"string"}]},"b":{"type":"integer"}}}
      """#
    let path = try ask(schema: schema, compare: ["/a"])
    panel.replyAll(path, #"{"a":1}"#, #"{"a":1}"#, #"{"a":1}"#)
    let body: JSONValue = ["value": .string(truth)]
    let view = panel.fixture.must(.put, path + "/truth", body.compactText)
    #expect(Self.grades(view) == [false, false, false])
  }

  @Test(arguments: [
    ("string", "null", "150"), ("boolean", "null", "False"), ("boolean", "null", "0"),
    ("string", #"["a"]"#, "150"),
  ])
  func `a bare truth may have a type that no draft has`(
    type: String, drafted: String, truth: String
  ) throws {
    let path = try ask(schema: #"{"properties":{"p":{"type":["\#(type)","null","array"]}}}"#)
    let reply = JSONValue.string(#"{"p":\#(drafted)}"#)
    panel.replyAll(path, reply, reply, reply)
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"\#(truth)"}"#)
    #expect(Self.grades(view) == [false, false, false])
  }

  @Test(
    arguments: [false, true], [("null", [true, true, false]), ("1", [false, false, true])])
  func `a bare truth is for a field that the winner omits`(
    asTool: Bool, truth: (text: String, grades: [Bool])
  ) throws {
    let path = try ask(schema: #"{"properties":{"p":{"type":"string"}}}"#, asTool: asTool)
    let replies = try ["{}", #"{"p":"1"}"#].map {
      asTool ? try Self.calls("[\($0)]") : JSONValue.string($0)
    }
    panel.replyAll(path, replies[0], replies[0], replies[1])
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"\#(truth.text)"}"#)
    #expect(Self.grades(view) == truth.grades)
  }

  @Test func `1 is no boolean if a draft has a number`() throws {
    let path = try ask(schema: #"{"properties":{"p":{}}}"#)
    panel.replyAll(path, #"{"p":true}"#, #"{"p":true}"#, #"{"p":1}"#)
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"1"}"#)
    #expect(Self.grades(view) == [false, false, true])
  }

  @Test(arguments: [(#"["a"]"#, 422), (#""print(x)""#, 200)])
  func `a list in Python syntax is refused only beside a list`(argument: String, status: Int) throws
  {
    let path = try ask(schema: "{}", asTool: true)
    let call = try Self.calls(#"[{"p":\#(argument)}]"#)
    panel.replyAll(path, call, call, call)
    #expect(panel.fixture.send(.put, path + "/truth", #"{"value":"['a']"}"#).status == status)
  }
}
