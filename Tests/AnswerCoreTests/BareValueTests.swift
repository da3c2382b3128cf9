import AnswerCore
import JSONText
import Primitives
import Testing

/// Booleans and numbers that stand alone, and the typed values of all forms.
@Suite struct BareValueTests {
  private static let boolean = AnswerFormat(.boolean).bare

  @Test(
    arguments: [
      (.boolean, "", ["yes", "Yes.", "**YES**", "true", "1", "Answer: yes", "Ja!"], "true"),
      (.boolean, "", ["no", "False", "0", "The answer is no.", "\\boxed{\\text{No}}"], "false"),
      (.integer, "", ["1250", "1,250", "1250.0", "1.25e3", "Final answer: **1250**"], "1250"),
      (.integer, "", ["5 lakh", "500000", "5 hundred thousand"], "500000"),
      (.integer, "apples", ["42", "42 apples", "forty-two"], "42"),
      (.integer, "", ["12345678901234567890123"], "12345678901234567890123"),
      (.decimal, "", ["2.5", "2.500", "2 1/2", "2.5E+00"], "2.5"),
      (.decimal, "", ["1/3", "2/6"], "0.333333333333333"),
      (.decimal, "km", ["5 miles", "8046.72 m", "8.04672"], "8.04672"),
      (.decimal, "%", ["30%", "30 percent", "30"], "30"), (.decimal, "USD", ["-$5", "-5"], "-5"),
      (.date, "", ["8 May 1945", "1945-05-08"], #""1945-05-08""#),
      (.structured, "", [#"{"b": 2.0, "a": [1, 0.50]}"#], #"{"a":[1,0.5],"b":2}"#),
      (.short, "", ["The Beatles"], #""The Beatles""#),
    ] as [(AnswerFormat.Kind, String, [String], String)])
  func `all spellings of a value have one key and one typed value`(
    kind: AnswerFormat.Kind, unit: String, texts: [String], json: String
  ) {
    let form = AnswerFormat(kind, unit: unit).bare
    #expect(Set(texts.map(form.key)).count == 1)
    for text in texts { #expect(form.typedValue(of: text)?.compactText == json, "\(text)") }
  }

  @Test(arguments: [
    "Yes... actually no", "Yes, but not on production", "yes?", "no (unless it is empty)", "yes/no",
    "True. However, on reflection the answer is false.", "Yes, it is.", "not yes", "~~yes~~",
    "!true",
    "<answer>yes</answer> but not today", "Only on staging. Final answer: yes", "yes\nno", "yes*",
    "\\neg true", "\\cancel{yes}", "\\boxed{yes} or no", "yes 👎", "probably yes",
  ])
  func `a boolean that could be qualified is invalid`(text: String) {
    #expect(Self.boolean.fault(in: text) != nil)
    #expect(Self.boolean.typedValue(of: text) == nil)
  }

  @Test(arguments: [
    "42 or more", "5 lakhs", "42... actually 43", "5 miles", "30%", "$42", "42?", "42+", ">42",
    "about 42", "~42", "x = 42", "42 apples", "There are 42.", "42 ± 3", "42, 43", "42,43", "42 43",
    "42 (maybe)", "<answer>42</answer> or 43", "At least. Final answer: 42", "5k", "42-43", "42ish",
    "Answer: about 42", "\\approx 42", "≈42", "\\boxed{42} or more", "\\ge 42",
  ])
  func `a number that could be qualified is invalid`(text: String) {
    for kind in [AnswerFormat.Kind.integer, .decimal] {
      #expect(AnswerFormat(kind).bare.fault(in: text) != nil, "\(kind)")
    }
  }

  @Test(arguments: [
    ("km", "5 kg"), ("km", "5 km or more"), ("apples", "5 pears"), ("apples", "5 apples at most"),
    ("million", "5 lakhs"), ("million", "5 km"),
  ])
  func `a unit must convert to the question's`(unit: String, text: String) {
    #expect(AnswerFormat(.decimal, unit: unit).bare.fault(in: text) != nil)
  }

  @Test func `the error says what is wrong`() {
    let integer = AnswerFormat(.integer).bare
    #expect(Self.boolean.fault(in: "Yes, but no") == .qualified)
    #expect(integer.fault(in: "42 or more") == .qualified)
    #expect(integer.fault(in: "5 miles") == .otherUnit(than: ""))
    #expect(AnswerFormat(.structured).fault(in: #"{"a": 1} or so"#) == .notJSON)
  }

  @Test func `a bare number is estimated, and an abstention has no value`() {
    let form = AnswerFormat(.integer).bare
    #expect(form.number(of: form.key(of: "42")) == RoundedNumber(42))
    #expect(form.key(of: "I don't know") == .abstention)
    #expect(form.typedValue(of: "I don't know") == nil)
  }

  @Test func `a number too long for JSON readers keeps its digits`() {
    let digits = String(repeating: "7", count: 150)
    #expect(AnswerFormat(.integer).bare.typedValue(of: digits) == .string(digits))
  }

  @Test func `a failure is neither a pass nor a vote`() {
    let key = AnswerFormat.failure.key(of: "yes")
    #expect(key == .failure && key != .pass && !key.isVote)
    #expect(AnswerFormat.failure.typedValue(of: "yes") == nil)
  }

  @Test func `type codes match their golden values`() {
    let forms =
      [AnswerFormat.pass, .failure, AnswerFormat(.structured)]
      + [AnswerFormat.Kind.boolean, .integer, .decimal].map { AnswerFormat($0).bare }
      + [AnswerFormat(.structured).byField]
    #expect(forms.map(\.type.rawValue) == Array(17...23))
    #expect(forms.map { AnswerFormat.TypeCode(rawValue: $0.type.rawValue) } == forms.map(\.type))
    #expect(forms.dropFirst().allSatisfy { $0.protocolVersion == 10 })
    #expect(
      forms.dropFirst(2).map { $0.key(of: "1").description } == [
        "7f3c863a-a0a8-df70-1ae5-bde373ac365e", "0855aed6-a74e-3835-f1b9-b816c3150507",
        "05af3107-a400-0ff2-3474-77ffd600000d", "05af3107-a400-0ff2-7e45-ae55b500000e",
        "6ccac9b3-e224-0433-c48f-6dc5046e3e0d",
      ])
  }

  /// Stored keys of choices end in any byte, and must be read as they were.
  @Test(arguments: 18...23 as ClosedRange<UInt64>)
  func `a key that ends in a new code has no number`(code: UInt64) {
    let key = AnswerKey(high: RoundedNumber(42).bits, low: code)
    #expect(key.number == nil && AnswerWords(of: "42 apples", key: key) == nil)
  }
}
