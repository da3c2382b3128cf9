import AnswerCore
import Foundation
import Primitives
import Testing

/// Matching and grading that read the whole answer. All texts are model-written.
@Suite struct ReplyTests {
  private let form = AnswerFormat(.short).lenient
  private let decimal = AnswerFormat(.decimal).lenient

  @Test func `replies are grouped as labelled`() throws {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent(
      "Golden/replies.txt")
    for block in try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n? ")
      .dropFirst()
    {
      let lines = block.split(separator: "\n").map {
        $0.replacingOccurrences(of: "\\n", with: "\n")
      }
      let expected = lines.dropFirst().map { $0.components(separatedBy: " | ").sorted() }
      #expect(groups(of: expected.flatMap(\.self), to: lines[0], in: form) == Set(expected))
    }
  }

  @Test(arguments: UInt64(1)...100, [AnswerFormat.Kind.short, .free])
  func `replacing, negating or reversing the answer splits its group`(
    seed: UInt64, kind: AnswerFormat.Kind
  ) {
    var random = Xoshiro256(seed: seed, purpose: "mutated replies")
    var names = ["Norway", "Costa Rica", "Ghana", "Peru", "New Zealand"]
    random.shuffle(&names)
    let (answer, subject, other) = (names[0], names[1], names[2])
    let frames: [(question: String, sentence: String, negated: String)] = [
      ("Who defeated #?", "@ defeated #.", "@ never defeated #."),
      ("Which country is the sponsor of #?", "The sponsor of # is @.", "The sponsor of # isn't @."),
      ("Which country borders #?", "@ borders #.", "@ does not border #."),
      ("Who was invited by #?", "@ was invited by #.", "@ was not invited by #."),
    ]
    let frame = frames[random.next(below: frames.count)]
    let before = ["", "Great question! ", "Sure. "][random.next(below: 3)]
    let after = ["", " Hope this helps.", " Many reports from that year agree on it."][
      random.next(below: 3)]
    func fill(_ text: String, _ answer: String, _ subject: String) -> String {
      text.replacingOccurrences(of: "@", with: answer).replacingOccurrences(of: "#", with: subject)
    }
    let (question, form) = (fill(frame.question, answer, subject), AnswerFormat(kind).lenient)
    let accepted = before + fill(frame.sentence, answer, subject) + after
    for mutant in [
      fill(frame.sentence, other, subject), fill(frame.negated, answer, subject),
      fill(frame.sentence, subject, answer),
    ] {
      let text = before + mutant + after
      #expect(
        groups(of: [answer, accepted, text], to: question, in: form) == [
          [answer, accepted].sorted(), [text],
        ])
      #expect(groups(of: [accepted, text], to: question, in: form).count == 2)
    }
  }

  @Test func `an answer is right, wrong or ungraded`() {
    let truth = TrueAnswer(
      "Canberra", key: form.key(of: "Canberra"), aliases: [], in: form,
      to: QuestionWords("What is the capital of Australia?", in: form))
    let grades: [(String, Bool?)] = [
      ("Good question! The capital of Australia is Canberra.", true),
      ("Sydney is larger.\nFinal answer: Canberra", true),
      ("Sydney", false), ("The capital is Sydney.", false), ("It is not Canberra.", false),
      ("Canberra or Sydney", nil), ("Canberra is small.", nil),
    ]
    for (text, grade) in grades {
      let key = form.key(of: text)
      #expect(
        truth.grade(key, features: nil, words: AnswerWords(of: text, key: key)) == grade, "\(text)")
    }
  }

  @Test func `a truth within a compound, a formula or a label is not misgraded`() {
    let grades: [(String, String, String, Bool?)] = [
      ("Which port does SSH use?", "22/tcp", "22", nil),
      ("Which port does SSH use?", "23/tcp", "22", false),
      ("When did the war end?", "World War II (1939–1945).", "1945", nil),
      ("What is its complexity?", #"It is $O(\log n)$."#, "O(log n)", true),
      ("What is its complexity?", #"It is \(O(n \log n)\)."#, "O(log n)", false),
      ("Who wrote Hamlet?", "It is one of Shakespeare's tragedies.", "William Shakespeare", nil),
      ("Which option is correct?", "The correct option is A. B is too hot.", "A", true),
      ("Which option is correct?", "The correct option is A. B is too hot.", "B", nil),
      ("What is 15 - 4?", "negative 11", "11", false),
      ("How many are left?", "9 * 2 = 18\n#### 18", "18", true),
    ]
    for (question, text, value, grade) in grades {
      let truth = TrueAnswer(
        value, key: form.key(of: value), aliases: [], in: form,
        to: QuestionWords(question, in: form))
      let key = form.key(of: text)
      #expect(
        truth.grade(key, features: nil, words: AnswerWords(of: text, key: key)) == grade, "\(text)")
    }
  }

  @Test func `a final answer names a choice in a draft`() {
    #expect(
      AnswerFormat(.choice).choice(
        inDraft: "Venus is hot.\nFinal answer: Mars", among: ["Venus", "Mars"]) == 1)
  }

  @Test(arguments: ["It fell by 5%.", "The server returned error 429.", "I am 42% sure."])
  func `an ambiguous number is refused`(text: String) {
    #expect(decimal.fault(in: text) != nil)
    #expect(decimal.lenient(under: 7).fault(in: text) == nil)
  }

  @Test func `percentages take the scale of the bare numbers`() {
    func scaled(_ texts: String...) -> [String?] {
      AnswerKey.onCommonScale(texts.map(decimal.key)).map { $0.number?.text }
    }
    #expect(scaled("0.3", "30%", "29%") == ["0.3", "0.3", "0.29"])
    #expect(scaled("31", "30%") == ["31", "30"])
    #expect(decimal.text(of: "1e000003") == "1000")
  }

  @Test func `a short answer is taken only from a sentence that says nothing else`() {
    let question = "What is the capital of Australia?"
    #expect(
      ShortAnswer.stated(by: "The capital of Australia is **Canberra**.", to: question)
        == "Canberra")
    for text in [
      "The capital of Australia is not Sydney.", "Sydney is the largest city.",
      "It is Perth, Scotland.",
    ] {
      #expect(!["Sydney", "Perth"].contains(ShortAnswer.stated(by: text, to: question)))
    }
  }
}
