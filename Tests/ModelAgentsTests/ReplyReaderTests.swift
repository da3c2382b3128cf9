import JSONText
import ModelAgents
import Primitives
import ProgramKit
import Testing

private let capital = AskedQuestion(
  id: "q", text: "Which is the capital of Australia?", choices: ["Canberra", "Sydney", "Perth"])
private let product = AskedQuestion(id: "q", text: "How much is 6 times 7?")

/// Parses a reply. Returns the answer's value or content, or the description of the fault.
private func read(_ reply: String, _ question: AskedQuestion, isTruncated: Bool = false) -> String {
  do throws(ModelFault) {
    return try ReplyReader(question).read(reply, isTruncated: isTruncated).displayText
  } catch {
    return "\(error)"
  }
}

struct ReplyReaderTests {
  @Test(arguments: [
    #"{"answer": "Canberra", "confidence": 0.9, "reasoning": "It is."}"#,
    "```json\n{\"answer\": \"canberra\"}\n```", "Sure!\n{\"answer\":\"Canberra.\"}\nAnything else?",
    #"{"answer": 1}"#, #"{"answer": "A"}"#, #"{"answer": "(a) Canberra"}"#,
    #"{"value":"CANBERRA"}"#,
    "{'answer': 'Canberra', 'confidence': 90%,}", "{answer: Canberra, confidence: high}",
    #"{"answer": "Canberra", "reasoning": "Not "Sydney", as many think"}"#,
    "{\"answer\": \"Canberra\"\n \"confidence\": 1}", #"{"reply": {"answer": "Canberra"}}"#,
    "<think>Is it {\"answer\": \"Sydney\"}? No.</think>{\"answer\": \"Canberra\"}",
    "It is Sydney, I think. No.</think>\n\nCanberra", "**Canberra**", "1", "1.", "a)", "Option A",
    "1. Canberra", "The answer is Canberra.", "Sydney is larger.\n\n**Answer:** canberra",
    "<answer>Canberra</answer>", "$\\boxed{\\text{Canberra}}$",
    #"{"answer": "…", "confidence": …, "reasoning": "…"}"# + "\n" + #"{"answer": "Canberra"}"#,
    "<|channel|>analysis<|message|>Sydney?<|end|><|channel|>final<|message|>Canberra<|return|>",
  ])
  func `a choice is recognized in many reply formats`(reply: String) {
    #expect(read(reply, capital) == "Canberra", "\(reply)")
  }

  @Test(arguments: [
    "**Answer:** canberra\n\nSydney is larger.", "Canberra, since 1913.",
    "Canberra\n\nIt was built for that.", #"{"answer": "Canberra, but only in winter"}"#,
    "I doubt that the answer is Canberra", "\\boxed{Canberra} at best",
  ])
  func `only a panel's draft may have words that could qualify its choice`(reply: String) throws {
    #expect(read(reply, capital).contains("not one of the choices"))
    #expect(try ReplyReader(capital, isDraft: true).read(reply).value == "Canberra")
  }

  @Test func `prose before a value on the last line is kept as its reasoning`() throws {
    let reader = ReplyReader(AskedQuestion(id: "q", text: "How many?", type: "integer"))
    let answer = try reader.read("Six times seven.\nSo the final answer is 42.")
    #expect(answer.value == "So the final answer is 42" && answer.reasoning == "Six times seven.")
    for reply in ["Answer: 42\nOr more.", "\\boxed{41}\n42", #"{"answer": "42 or more"}"#] {
      #expect(throws: ModelFault.self, "\(reply)") { try reader.read(reply) }
    }
  }

  @Test(arguments: [
    "{\"answer\": 42}", "42", "```\n42\n```", "The answer is **42**.", "`42`",
    "<thinking>6 times 7</thinking>\n{\"answer\": \"42\"}", "6 · 7\n\nFinal answer: 42",
  ])
  func `a free-text answer is extracted from the surrounding text and markup`(reply: String) {
    #expect(read(reply, product) == "42", "\(reply)")
  }

  @Test(arguments: [
    ("", "the reply is empty"), ("<think>Let me see", "reasoning but no answer"),
    (#"{"answer": null}"#, "the reply contains no answer"),
    (#"{"answer": "Hobart"}"#, "'Hobart' is not one of"),
    (#"{"answer": 4}"#, "'4' is not one of the choices"),
    ("2. Canberra", "'2. Canberra' is not one of"),
    ("I'm sorry, but I can't help with that.", "is not one of the choices"),
    ("Canberra or Sydney, who knows?", "is not one of the choices"),
    ("{\"answer\": \"Canberra\"} or {\"answer\": \"Sydney\"}", "several answers: 'Canberra', 'Sy"),
    ("{\"answer\": \"Canb", "the reply contains no answer"), ("{{{{{{", "not one of the choices"),
  ])
  func `a reply that does not name exactly one choice is rejected`(reply: String, reason: String) {
    #expect(read(reply, capital).contains(reason), "\(read(reply, capital))")
  }

  @Test(arguments: [
    "I'm sorry, but I can't help with that.", "I don't know.", "{\"answer\": \"unknown\"}",
    "{\"answer\": \"I cannot answer this\"}", "One line.\nAnother line.", "...",
    "As an AI, I have no view.", "Multiplication is a lovely thing to think about at night.",
    "{\"answer\": \"\(String(repeating: "4", count: 1_001))\"}",
  ])
  func `refusals and nonsense are rejected`(reply: String) {
    #expect(throws: ModelFault.self, "\(reply)") { try ReplyReader(product).read(reply) }
  }

  /// A degenerate model repeats itself up to the reply limit.
  @Test func `a long reply of only asterisks is parsed in a single pass`() {
    let asterisks = String(repeating: "*", count: 1 << 16)
    #expect(read(asterisks, capital) == "'**' is not one of the choices")
    #expect(read(asterisks, product) == "the answer is longer than 1000 characters")
  }

  @Test func `truncation by the token limit is reported unless the JSON is complete`() {
    #expect(
      read("{\"answer\": \"4", product, isTruncated: true).hasPrefix("the token limit truncated"))
    #expect(
      read("{\"answer\": \"42\", \"reasoning\": \"Bec", product, isTruncated: true).hasPrefix(
        "the token limit truncated"))
    #expect(read("{\"answer\": \"42\"}\n\n", product, isTruncated: true) == "42")
  }

  @Test func `numbers and letters that are choices are not read as indexes`() {
    let numbers = AskedQuestion(id: "q", text: "How many?", choices: ["3", "2", "1"])
    #expect(read("{\"answer\": 1}", numbers) == "1")
    #expect(read("{\"answer\": \"a\"}", numbers) == "3")
    let letters = AskedQuestion(id: "q", text: "Which vitamin?", choices: ["C", "B", "A"])
    #expect(read("a", letters) == "A")
    #expect(read("2", letters) == "B")
    let metals = AskedQuestion(id: "q", text: "Which is a metal?", choices: ["CO", "Co"])
    #expect(read("{\"answer\": \"Co\"}", metals) == "Co")
    #expect(read("{\"answer\": \"co\"}", metals).contains("not one of the choices"))
    let both = read("{\"answer\": \"Co\"} or {\"answer\": \"CO\"}", metals)
    #expect(both.contains("several answers"), "\(both)")
    let halves = AskedQuestion(id: "q", text: "How much?", choices: ["1.5", "2.5"])
    #expect(read("{\"answer\": 1}", halves).contains("not one of the choices"))
    let yesNo = AskedQuestion(id: "q", text: "Is it so?", choices: ["Yes", "No"])
    #expect(read("false", yesNo) == "No")
    #expect(read("Nobody knows", yesNo).contains("not one of the choices"))
  }

  @Test(
    arguments: [
      ("0.9", 900_000), ("1", 1_000_000), ("85", 850_000), ("\"85 %\"", 850_000), ("1%", 10_000),
      ("0.123456789", 123_456), ("0", 0), ("\"very high\"", nil), ("-1", nil), ("101", nil),
      ("\"9/10\"", nil), ("null", nil),
    ] as [(String, Int64?)])
  func `confidence is a fraction or a percentage`(text: String, millionths: Int64?) throws {
    let answer = try ReplyReader(product).read("{\"answer\": 42, \"confidence\": \(text)}")
    #expect(answer.confidence?.fixedPoint(scale: 6) == millionths)
  }

  @Test func `reasoning is bounded and stripped of terminal control characters`() throws {
    let long = String(repeating: "x", count: 3_000)
    let answer = try ReplyReader(product).read(
      "{\"answer\": \"4\\u001b2\", \"reasoning\": \"\\u001b[2J\(long)\"}")
    #expect(answer.value == "42")
    #expect(answer.reasoning?.count == 2_000 && answer.reasoning?.hasPrefix("[2Jx") == true)
  }

  /// Objects with arbitrary strings, serialized as JSON, must parse by the JSON rules.
  @Test(arguments: 0..<50 as Range<UInt64>)
  func `valid JSON is parsed exactly`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed)
    let letters = Array("ab\"'\\,:{}[]\n\t é“”`/ 1")
    let text = { (generator: inout Xoshiro256) in
      String((0..<20).map { _ in letters[generator.next(below: letters.count)] })
    }
    let reasoning = "x" + text(&generator) + "x"
    let object: JSONValue = [
      "note": .string(text(&generator)), "list": .array([.string(text(&generator))]),
      "reasoning": .string(reasoning), "answer": .string("42"),
    ]
    let reply =
      text(&generator).filter { $0 != "{" } + String(decoding: object.compact, as: UTF8.self)
    let answer = try ReplyReader(product).read(reply)
    #expect(answer.value == "42")
    #expect(answer.reasoning == reasoning.replacing("\t", with: ""))
  }
}
