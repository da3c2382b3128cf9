import AnswerCore
import Primitives
import Testing

/// Answer equivalence for each type.
@Suite struct AnswerFormatTests {
  @Test(arguments: AnswerFormat.Kind.allCases)
  func `equivalent answers share a key, and distinct answers do not`(
    kind: AnswerFormat.Kind
  ) throws {
    let form = AnswerFormat(kind)
    let lines = try AnswerTable().lines.filter { $0.kind == kind }
    #expect(!lines.isEmpty)
    var known: [AnswerKey: String] = [:]
    for line in lines where line.areSame {
      let key = form.key(of: line.answers[0])
      let other = known.updateValue(line.answers[0], forKey: key)
      #expect(other == nil, "\(line.answers[0]) is \(other ?? "")")
      for text in line.answers {
        #expect(form.fault(in: text) == nil, "\(text)")
        #expect(form.key(of: text) == key, "\(text) is \(form.text(of: text))")
      }
    }
    for line in lines where !line.areSame {
      let forms = line.answers.map { form.text(of: $0) }
      #expect(Set(line.answers.map { form.key(of: $0) }).count == forms.count, "\(forms)")
    }
  }

  /// Prefixes and suffixes that people and LLMs put around an answer.
  static let wrappers = [
    ("", "."), ("**", "**"), ("\"", "\""), ("“", "”"), ("The answer is ", ""), ("Answer: ", "."),
    ("**Answer:** ", ""), ("So the answer is **", "**."), ("\u{200f}", "\u{200e}"), (" ", "\n"),
    ("The final answer is: ", ""), ("Ответ: ", ""),
  ]

  @Test(arguments: wrappers)
  func `wrapping text neither splits nor merges answers`(
    before: String, after: String
  ) throws {
    let form = AnswerFormat(.short)
    let punctuation = "\"'`*$\\!?.-#=~:"
    for line in try AnswerTable().lines where line.kind == .short {
      let wrapped = line.answers.map { form.key(of: before + $0 + after) }
      if !line.areSame { #expect(Set(wrapped).count == wrapped.count, "\(line.answers)") }
      for (text, key) in zip(line.answers, wrapped)
      where !text.contains(where: punctuation.contains) {
        #expect(form.key(of: text) == key, "\(text) is \(form.text(of: before + text + after))")
      }
    }
  }

  @Test(
    arguments: [
      (.boolean, "0.95", .notBoolean), (.boolean, "N.A.", .notBoolean),
      (.boolean, "1. No", .notBoolean),
      (.decimal, "1/3", .notNumber), (.decimal, "one hundred and five", .notNumber),
      (.decimal, "1/0", .notNumber), (.decimal, "5 to 10", .notNumber),
      (.decimal, "50%", .otherUnit(than: "")), (.date, "5. listopada 2026", .ambiguousDate),
      (.boolean, "maybe", .notBoolean), (.boolean, "", .notBoolean), (.integer, "many", .notNumber),
      (.integer, "1.5", .notInteger), (.integer, "1.000", .ambiguousNumber),
      (.decimal, "3,5", .ambiguousNumber),
      (.decimal, "384.400", .ambiguousNumber), (.decimal, "5 km", .otherUnit(than: "")),
      (.decimal, "1.2.3", .notNumber), (.integer, "1010₂", .notNumber),
      (.integer, "42①", .notNumber),
      (.decimal, "1e999", .notNumber), (.decimal, "$", .notNumber), (.decimal, "", .notNumber),
      (.date, "03/04/2026", .ambiguousDate), (.date, "2026-02-29", .notDate),
      (.date, "2026", .notDate),
      (.date, "20.12.26", .notDate), (.date, "in spring", .notDate),
      (.date, "2026-13-01", .notDate),
    ] as [(AnswerFormat.Kind, String, AnswerFault)])
  func `an invalid answer is rejected with the reason`(
    kind: AnswerFormat.Kind, text: String, fault: AnswerFault
  ) {
    #expect(AnswerFormat(kind).fault(in: text) == fault)
  }

  @Test(arguments: [
    ("km", 0, "384400", "384400"), ("km", 0, "384,400 km", "384400"),
    ("km", 0, "384400000 m", "384400"),
    ("km", 1_000_000_000, "384,399.7 km", "384000"), ("m", 0, "8848.86", "8848.86"),
    ("m", 0, "8.84886 km", "8848.86"), ("%", 0, "42 percent", "42"), ("%", 0, "42", "42"),
    ("USD", 0, "$5.50", "5.5"), ("USD", 0, "5.5 dollars", "5.5"),
    ("people", 0, "1.4 billion people", "1400000000"),
    ("", 10_000, "3.14159", "3.14"), ("", 10_000, "3.145", "3.15"), ("", 10_000, "-3.145", "-3.15"),
    ("", 10_000, "3.1449999", "3.14"), ("", 3_000_000, "10", "9"), ("", 3_000_000, "10.5", "12"),
    ("", 5_000_000, "999999999999999999999997.5", "1000000000000000000000000"),
    ("", 1, "0.0000004", "0"), ("", 1, "1e-30", "0"), ("MW", 0, "1.2 GW", "1200"),
    ("km2", 0, "357,022 square kilometers", "357022"), ("MW", 0, "5 mW", "0.000000005"),
    ("million", 0, "5 million", "5"), ("million", 0, "5", "5"),
    ("million people", 0, "5 million people", "5"), ("million people", 0, "5 million", "5"),
    ("million people", 0, "5,000,000 people", "5"), ("people", 0, "5 People", "5"),
    ("USD", 0, "$5 USD", "5"), ("USD", 0, "-$5", "-5"), ("W", 0, "60w", "60"),
    ("", 0, "10^6", "1000000"), ("", 0, "one hundred", "100"), ("", 0, "**Answer:** 42", "42"),
    ("Ω", 0, "10\\,\\Omega", "10"), ("km", 0, "5 KM", "5"), ("", 10_000, "1/3", "0.33"),
    ("", 10_000, "-1/200", "-0.01"),
    ("", 10_000, "1/201", "0"), ("million USD", 0, "$5M", "5"), ("K", 0, "300 kelvin", "300"),
    ("", 0, "6.02 \\times 10^{3}", "6020"), ("km", 0, "\\boxed{1\\,000 \\text{ km}}", "1000"),
  ])
  func `numbers are converted to the question's unit and rounded to its tolerance`(
    unit: String, tolerance: UInt64, text: String, canonical: String
  ) throws {
    let form = AnswerFormat(.decimal, unit: unit, toleranceMillionths: tolerance)
    #expect(form.fault(in: text) == nil)
    #expect(form.text(of: text) == canonical)
    #expect(form.key(of: canonical) == form.key(of: text))
  }

  @Test func `ligature expansion is bounded`() {
    let form = AnswerFormat(.short)
    let long = String(repeating: "\u{fdfa}", count: 1_000)
    // The last scalar within the limit is a space, which is trimmed.
    #expect(form.text(of: long).unicodeScalars.count == 3_999)
    #expect(form.key(of: form.text(of: long)) == form.key(of: long))
  }

  @Test func `a long Korean answer is not truncated`() {
    let start = String(repeating: "한", count: 999)
    for form in [AnswerFormat(.short), AnswerFormat(.free)] {
      #expect(form.key(of: start + "글") != form.key(of: start + "국"))
    }
  }

  @Test func `an incompatible unit is rejected, and different forms have different keys`() {
    let form = AnswerFormat(.decimal, unit: "km")
    for text in ["5 kg", "5 miles", "$5", "5 x"] {
      #expect(form.fault(in: text) == .otherUnit(than: "km"))
    }
    #expect(form.fault(in: "5 kg")?.text.contains("write the number alone, in km") == true)
    #expect(AnswerFormat(.decimal, unit: "MB").fault(in: "5 Mb") == .otherUnit(than: "MB"))
    #expect(AnswerFormat(.decimal, unit: "USD").fault(in: "€5 USD") == .otherUnit(than: "USD"))
    #expect(form.key(of: "5") != AnswerFormat(.decimal, unit: "m").key(of: "5"))
    #expect(AnswerFormat(.short).key(of: "5") != AnswerFormat(.integer).key(of: "5"))
    #expect(AnswerFormat(.short).key(of: "paris") != CanonicalAnswer.key(of: "paris"))
  }

  @Test func `keys match their golden values`() {
    let keys = AnswerFormat.Kind.scalars.map { AnswerFormat($0).key(of: "2026").description }
    #expect(
      keys == [
        "2e4c4879-7b0a-b464-ba2b-946b89517d19", "5fe14c82-1444-9be2-0504-1376c5547f94",
        "16a47715-3617-ece5-600e-7286e04ee8cd", "51d86472-e5f6-8260-c9aa-81ad5a077c8e",
        "8561dce4-d3b3-63e3-7f3d-090d45adb8c0", "04520db6-7b78-ce56-d3d7-c1a527a87df3",
        "6577ec60-458a-f040-0ef4-93ed8de7e807", "2893e1a8-b7cd-62d6-9f35-a8866cd1bb19",
      ])
    let lenient = [AnswerFormat.Kind.integer, .decimal, .short, .free].map {
      AnswerFormat($0).lenient(under: 7)
    }
    #expect(lenient.map(\.type.rawValue) == [9, 10, 11, 12])
    #expect(
      lenient.map { $0.key(of: "2026").description } == [
        "0b8437d0-8100-0ff5-11e2-fbf406000009", "0b8437d0-8100-0ff5-f3b2-318c2800000a",
        "8d768da7-f4a4-dff7-727c-c2ac7197ef0b", "7d45a96d-4e81-2345-0c0b-343fcc55f30c",
      ])
  }
}
