import JSONText
import ProgramKit
import Testing

struct ProgramOutputTests {
  private static func parse(_ text: String) throws -> ProgramOutput {
    try ProgramOutput(Array(text.utf8))
  }

  @Test(
    arguments: [
      "Bern", "Bern\n", "\u{FEFF}Bern\r\n", "\n  Bern  \n\n", "\"Bern\"", "```\nBern\n```",
      #"{"value":"Bern"}"#, #"{"value":"Bern","content":null,"reasoning":""}"#,
      "{\r\n  \"value\": \"Bern\"\r\n}\r\n", "```json\n{\"value\":\"Bern\"}\n```\n",
      "Here you are:\n\n```json\n{\n \"value\": \"Bern\"\n}\n```\nAnything else?",
      "loading the model\n{\"value\":\"Bern\"}",
    ])
  func `common program and LLM output formats parse as an answer`(text: String) throws {
    let output = try Self.parse(text)
    #expect(output.answer == ProgramAnswer(value: "Bern"))
    #expect(output.unknownFields.isEmpty)
  }

  @Test func `numbers and booleans are kept verbatim`() throws {
    for (text, value) in [
      ("42", "42"), ("3.10", "3.10"), (#"{"value":3.10}"#, "3.10"), (#"{"value":true}"#, "true"),
      (#"{"value":-7}"#, "-7"),
    ] {
      #expect(try Self.parse(text).answer.value == value, "\(text)")
    }
  }

  @Test func `multiline text becomes the content, even with braces`() throws {
    for text in ["One.\n\nTwo.", "Write this:\n{ a: 1 }\nand no more.", "See\n{\"a\": 1}"] {
      let answer = try Self.parse(text).answer
      #expect(answer == ProgramAnswer(value: nil, content: text))
    }
  }

  @Test func `known fields are kept and unknown fields are reported`() throws {
    let output = try Self.parse(
      #"{"model":"m","value":"a","content":"b","reasoning":"c","confidence":0.75,"usage":{}}"#)
    #expect(output.unknownFields == ["model", "usage"])
    #expect(output.answer.content == "b" && output.answer.reasoning == "c")
    #expect(output.answer.confidence?.fixedPoint(scale: 2) == 75)
    #expect(
      String(decoding: output.answer.body.compact, as: UTF8.self)
        == #"{"value":"a","content":"b","reasoning":"c","confidence":0.75}"#)
  }

  @Test(arguments: [
    ("", "the output is empty"), (" \r\n", "the output is empty"),
    ("```\n```", "the output is empty"),
    ("null", "the output is null"), ("[\"Bern\"]", "the output is an array"),
    ("{\"value\": \"Bern\",\n}", "trailing comma before `}` (line 2, column 1)"),
    ("{\"answer\": \"Bern\"}", "expected a value or content field; found answer"),
    ("{\"value\": [1]}", "value is not a string"),
    ("{\"value\": \"a\", \"confidence\": \"high\"}", "confidence is not a number"),
    ("{\"value\": 1}\n{\"value\": 2}", "unexpected data after the value (line 2, column 1)"),
  ])
  func `malformed output is rejected with a reason`(text: String, reason: String) {
    #expect(throws: ProgramFault.malformed(reason)) { try Self.parse(text) }
  }
}
