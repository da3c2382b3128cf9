import AnswerCore
import Primitives
import Testing

/// Type inference from a question's choices, and matching of answers to choices.
@Suite struct AnswerChoiceTests {
  @Test(
    arguments: [
      ([], .short), (["Canberra", "Sydney"], .choice), (["Yes", "No"], .boolean),
      (["ja", "nein"], .boolean), (["True", "False"], .boolean), (["Yes", "No", "Maybe"], .choice),
      (["Left", "Right"], .choice), (["1", "2", "3"], .integer), (["1,000", "2,000"], .integer),
      (["1.5", "2.5"], .decimal), (["3.9", "3.10"], .choice), (["02134", "02139"], .choice),
      (["one", "two"], .choice), (["20 km", "30 km"], .choice),
      (["2026-12-20", "21 Dec 2026"], .date),
      (["03/04/2026", "04/04/2026"], .choice), (["yes", "Yes"], .choice), (["1", "1.0"], .choice),
    ] as [([String], AnswerFormat.Kind)])
  func `the type is inferred from the choices`(choices: [String], kind: AnswerFormat.Kind) {
    #expect(AnswerFormat.inferred(from: choices) == AnswerFormat(kind))
  }

  @Test(
    arguments: [
      (
        ["Sydney", "Canberra"],
        [
          "Canberra", "canberra.", "**Canberra**", "The answer is Canberra!",
          "“CANBERRA”", "B) Canberra", "(b) canberra", "Option B: Canberra", "2. Canberra",
        ], 1
      ),
      (["Sydney", "Canberra"], ["B", "Perth", "A) Canberra", "Sydney or Canberra", "", "2"], nil),
      (
        ["A) Sydney", "B) Canberra"], ["B", "b)", "(B)", "Canberra", "b. canberra", "Option B"], 1
      ),
      (["A", "B", "C"], ["B", "b", "b.", "B)"], 1), (["Co", "CO"], ["Co", "Co.", "**Co**"], 0),
      (["Co", "CO"], ["co"], nil), (["mW", "MW"], ["MW", "'MW'"], 1), (["mW", "MW"], ["mw"], nil),
      (["3.1", "3.10"], ["3.10", "3.10."], 1), (["The Hague", "Hague"], ["the hague"], 0),
      (["C", "C++", "C#"], ["c++"], 1), (["Washington, D.C.", "Paris"], ["Washington DC"], 0),
      (["1,000", "2,000"], ["1000", "1000.0", "one thousand"], 0),
      (["True", "False"], ["no", "F"], 1), (["No", "Yes"], ["1. No", "a) no", "No!"], 0),
      (["No", "Yes"], ["1", "0", "2. No", "0.95"], nil),
      (["1.5", "2.5"], ["1", "2", "1. 2.5"], nil), (["1:30", "2:45"], ["1", "2"], nil),
      (["1", "2", "3"], ["2.000", "2.0", "2)"], 1), (["1", "2", "3"], ["2.2", "1. 2"], nil),
      (["2", "2000"], ["2.000"], nil), (["A) B", "B) A"], ["A", "B"], nil),
      (["2", "1"], ["2)"], nil),
      (["2026-12-20", "2026-12-21"], ["Dec 21, 2026"], 1),
      (["Việt Nam", "Lào"], ["Vie\u{302}\u{323}t Nam", "VIỆT NAM"], 0),
    ] as [([String], [String], Int?)])
  func `an answer matches a choice unless it is ambiguous`(
    choices: [String], answers: [String], index: Int?
  ) {
    let form = AnswerFormat.inferred(from: choices)
    for answer in answers {
      #expect(form.choice(named: answer, among: choices) == index, "\(answer)")
    }
  }

  @Test(arguments: [
    (["yes", "no"], ["Yes, but not on production", "Yes... actually no", "yes?", "no (unless…)"]),
    (["approve", "reject"], ["approve, but later", "approve?", "!approve", "~~approve~~"]),
    (
      ["approve", "reject"], ["<answer>approve</answer> if empty", "If so. Final answer: approve"]
    ),
    (["Sydney", "Canberra"], ["B) Canberra, or Sydney", "B) Canberra?", "Canberra (I guess)"]),
    (["A) Sydney", "B) Canberra"], ["B?", "B, or A", "B) or A)"]),
    (["fear", "neutral"], ["fear, neutral", "fear/neutral", "not fear"]),
    (["1", "2", "3"], ["about 2", "~2", "2 or more", "2?", "2+", "2%"]),
    (["Yes, ship it", "No, wait"], ["Yes, but wait", "Yes, ship it?"]),
  ])
  func `a qualified answer names no choice`(choices: [String], answers: [String]) {
    let form = AnswerFormat.inferred(from: choices)
    for answer in answers {
      #expect(form.choice(named: answer, among: choices) == nil, "\(answer)")
    }
  }

  @Test(arguments: ["No, it is not.", "I think <answer>no</answer>", "Hm.\nFinal answer: no"])
  func `a panel's draft may have words around its choice`(draft: String) {
    #expect(AnswerFormat(.boolean).choice(inDraft: draft, among: ["Yes", "No"]) == 1)
  }

  // MARK: Properties

  private static let parts = [
    "a", "A", "The ", "an ", "a ", "B", "é", "e\u{301}", "İ", "i\u{307}", "ß", "1", "0", "00",
    "000",
    ",", ".", " ", "  ", "\u{a0}", "-", "−", "+", "!", "?", "\"", "'", "`", "*", "**", "_", "$",
    "€",
    "%", "km", "KM", "m", "M", "d", "²", "½", "/", "^", "2", "U.", "S.", "T.", "H.", "E.",
    "Answer: ",
    "the answer is ", "\\boxed{", "}", "\u{200f}", "は", "か\u{3099}", "е", "billion", "x 10^", "e",
    "USD", "per ", "sq ", "Co", "Mb", "W", "Ω", "pm", "º", "″", "İS ", "million ",
    "**Answer:** ",
    "\\text{", "\\times ", "\\%", "\\,", "{", "\\(", "\\)", "correct ",
    "\\frac{", "\\sqrt{", "}{", "^{", "_{", "_", "ₙ", "₂", "⁺", "ˣ", "①", "\\Omega ", "x", "(", ")",
    "# ", "- ", "• ", "年", "٣", "ﬁ", "\u{301}", "´", "yes", "(b) ", ":",
  ]

  @Test(arguments: 0..<200)
  func `canonicalization is idempotent`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed)
    for _ in 0..<50 {
      let text = (0..<generator.next(below: 8)).map { _ in
        AnswerChoiceTests.parts[generator.next(below: AnswerChoiceTests.parts.count)]
      }.joined()
      for kind in AnswerFormat.Kind.allCases {
        let form = AnswerFormat(kind, toleranceMillionths: kind.isNumber ? 250_000 : 0)
        guard form.fault(in: text) == nil else { continue }
        let once = form.text(of: text)
        #expect(form.fault(in: once) == nil, "\(kind): \(text) is \(once)")
        #expect(Array(form.text(of: once).utf8) == Array(once.utf8), "\(kind): \(text)")
        #expect(form.key(of: once) == form.key(of: text), "\(kind): \(text)")
      }
    }
  }

  @Test func `a choice matches itself`() {
    var generator = Xoshiro256(seed: 5)
    for _ in 0..<500 {
      let choices = (0..<4).map { _ in
        (0..<3).map { _ in
          AnswerChoiceTests.parts[generator.next(below: AnswerChoiceTests.parts.count)]
        }.joined()
      }
      let form = AnswerFormat.inferred(from: choices)
      for choice in choices {
        let index = form.choice(named: choice, among: choices)
        #expect(index.map { choices[$0].utf8.elementsEqual(choice.utf8) } == true)
      }
    }
  }
}
