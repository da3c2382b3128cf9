import AnswerCore
import Testing

@Suite struct LenientNumberTests {
  @Test(arguments: [
    ("", "$42", "42"), ("", "42 apples", "42"), ("", "42 dollars", "42"), ("", "x = 42", "42"),
    ("", "There are 42 apples in the basket.", "42"), ("", "<answer>42</answer>", "42"),
    ("", "1/3", "1/3"), ("", "2/6", "1/3"), ("", "-2 1/3", "-7/3"), ("", "1/8", "0.125"),
    ("", "2.500", "2.5"), ("", "2,50", "2.5"), ("", "2.5E+00", "2.5"), ("", "1,200", "1200"),
    ("", "1.4 billion people", "1400000000"), ("", "50%", "50"), ("", "0", "0"),
    ("minutes", "1.5 hours", "90"), ("km", "5 miles", "8.04672"), ("km", "1500 m", "1.5"),
    ("hours", "100 min", "1.66666666666667"), ("km/h", "10 m/s", "36"),
    ("kg", "1 lb", "0.45359237"),
    ("m2", "1 ha", "10000"), ("ft", "1 mile", "5280"), ("minutes", "1/3 hour", "20"),
    ("minutes", "It takes 2 hours.", "120"), ("eggs", "1 egg", "1"), ("USD", "-$70,000", "-70000"),
    ("USD", "\\boxed{\\$70,\\!000}", "70000"), ("million people", "5,000,000 people", "5"),
  ])
  func `a number is read in the question's unit`(unit: String, text: String, expected: String) {
    let form = AnswerFormat(.decimal, unit: unit).lenient
    #expect(form.fault(in: text) == nil)
    #expect(form.text(of: text) == expected)
    #expect(form.text(of: expected) == expected)
  }

  @Test(arguments: [
    "5 to 10", "5 or 6", "more than 5", "It is not 5.", "5 squared", "2 dozen", "3x", "5k", "2 pi",
    "one hundred and five", "The square root of 2", "Paris", "1/0", "5 apples and pears", "H2O",
    "It is 5 thousand.", "3 quarters", "Apollo 11", "70 grand",
  ])
  func `text that is not exactly one number is rejected`(text: String) {
    #expect(AnswerFormat(.decimal).lenient.fault(in: text) != nil)
  }

  @Test func `incompatible units and fractional answers to integer questions are rejected`() {
    #expect(AnswerFormat(.decimal, unit: "km").lenient.fault(in: "5 kg") == .otherUnit(than: "km"))
    #expect(AnswerFormat(.decimal, unit: "USD").lenient.fault(in: "€5") == .otherUnit(than: "USD"))
    #expect(AnswerFormat(.integer).lenient.fault(in: "1/3") == .notInteger)
    #expect(AnswerFormat(.integer).lenient.fault(in: "2.500") == .ambiguousNumber)
  }

  @Test func `a number can be recovered from its key`() {
    let form = AnswerFormat(.decimal).lenient
    let texts = ["-1e300", "-2.5", "-0.001", "0", "1e-20", "1/3", "2", "10", "1234.5", "6.02e23"]
    let numbers = texts.compactMap { form.number(of: form.key(of: $0)) }
    #expect(numbers.map(\.text) == texts.map { $0 == "1/3" ? "0.333333333333333" : $0 })
    #expect(numbers.reversed().sorted() == numbers)
    #expect(form.key(of: "12345678901234567890") != form.key(of: "12345678901234567891"))
    #expect(form.number(of: .abstention) == nil)
    #expect(AnswerFormat(.decimal).number(of: form.key(of: "2")) == nil)
  }

  @Test func `midpoints and errors are exact where they can be`() {
    #expect(RoundedNumber(10).midpoint(to: RoundedNumber(15)).text == "12.5")
    #expect(RoundedNumber(-3).midpoint(to: RoundedNumber(3)).text == "0")
    #expect(RoundedNumber(0).midpoint(to: RoundedNumber(1, power: 30)).text == "5e29")
    #expect(RoundedNumber(75).relativeError(from: RoundedNumber(100)) == 16_384)
    #expect(RoundedNumber(-1).relativeError(from: RoundedNumber(1)) == 65_536)
    #expect(RoundedNumber(0).relativeError(from: RoundedNumber(0)) == 0)
  }
}
