import AnswerCore
import Primitives
import Testing

/// Groups the answers to a lenient question, and sorts each group.
func groups(of answers: [String], to question: String, in form: AnswerFormat) -> Set<[String]> {
  let keys = answers.map(form.key)
  var features: [AnswerKey: TextFeatures] = [:]
  for (answer, key) in zip(answers, keys) { features[key] = TextFeatures(of: answer, key: key) }
  let near = TextGroups(keys, features)
  let written = zip(answers, keys).compactMap { answer, key in
    AnswerWords(of: answer, key: key).map { (key: key, words: $0) }
  }
  let matching = AnswerMatching(
    keys.map(near.centre), variants: written, in: form, to: QuestionWords(question, in: form))
  let centres = Dictionary(grouping: answers) {
    matching.representative(of: near.centre(of: form.key(of: $0)))
  }
  return Set(centres.values.map { $0.sorted() })
}

@Suite struct AnswerMatchingTests {
  /// A question and its answers: `|` separates answers of one group, and `||` groups.
  struct Example: CustomTestStringConvertible {
    let kind: AnswerFormat.Kind
    let question: String
    let testDescription: String

    init(_ question: String, _ answers: String, as kind: AnswerFormat.Kind = .short) {
      (self.question, testDescription, self.kind) = (question, answers, kind)
    }

    var expected: [[String]] {
      testDescription.split(separator: " || ").map { $0.split(separator: " | ").map(String.init) }
    }
  }

  static let capital = "What is the capital of France?"
  static let any = "Which one is right?"
  static let examples = [
    Example(
      capital,
      "Paris | It is Paris | B) Paris | Paris, France | The capital of France is Paris."
        + " | <answer>Paris</answer> | <think>Lyon?</think> Paris | Paris, not Lyon | it is paris"),
    Example(any, "Paris | It is Paris | Paris, France | Paris (France) | I think it's **Paris**."),
    Example(capital, "Paris || It is not Paris | Not Paris || Lyon || Paris is wrong"),
    Example(capital, "Paris || Lyon || Paris or Lyon || Paris and Lyon || Paris, Lyon"),
    Example(capital, "Paris || Paris. Or maybe Lyon. || Paris. That is not true. || near Paris"),
    Example(
      capital, "Paris || Paris Hilton || north of Paris || Es ist nicht Paris || Paris değil"),
    Example(any, "Paris || Paris, France || Paris, Texas"),
    Example(any, "Paris | Paris, France | It is Paris, France. || Paris, Texas"),
    Example("Which city is the larger one?", "York | It is York. || New York | It is New York."),
    Example("Which new city is larger?", "york || new york"),
    Example("Which city is larger?", "Mexico || Mexico City || Kansas || Kansas City"),
    Example("Who was it?", "Smith || Will Smith || Smith's son || the son of Smith"),
    Example(any, "18 | $18 | 18 eggs"), Example(any, "2.5 | 2.50 | It is 2.5."),
    Example("Which version of Python added it?", "3.1 || 3.10 | It was added in 3.10."),
    Example(any, "18 || 18 kg || 18 lb"), Example(any, "$18 || €18"),
    Example(any, "4 || 4π | 4\\pi | 4 pi || 4 bn || 4万 || 4 thirds || 4 grand || 4 e"),
    Example(any, "18 eggs || 18 hens"), Example(any, "5 mW || 5 MW"), Example(any, "Co || CO"),
    Example(any, "5 || -5 || 5! || 5 million || 5.5 || more than 5 || 5 or 6 || 5, 6 || 5 to 6"),
    Example(any, "7 am || 7 pm || 500 BC || 500 || 02134 || 2134 || Apollo || Apollo 11"),
    Example(
      "In which year did people first land on the Moon?",
      "1969 | in 1969 | They first landed in 1969. | On July 20, 1969 || before 1969"
        + " || between 1969 and 1972"),
    Example("How many eggs are left?", "20 || She had 20 eggs. Now she has 18."),
    Example(any, "yes | Yes, because it is cheaper. || No | No, because it is slow. || Yes and no"),
    Example("Is it safe?", "Yes | Yes, it has a guard. || Yes, but not at night. || No."),
    Example(
      any, "Spider-Man | Spider Man || Mount Everest | Mt. Everest || [1, 2] | [1,2] || [2,1]"),
    Example(any, "C || C++ || C# || A* || A || x+1 || x-1 || int || int? || HTTP || HTTPS"),
    Example(any, "in the drawer || on the drawer || Vitamin A || Vitamin C || Henry I || Henry"),
    Example("Who won, Germany or Brazil?", "Germany | It was Germany. || Brazil || Germany lost"),
    Example(
      "What happened in the match of Germany and Brazil?",
      "Germany defeated Brazil || Brazil defeated Germany"),
    Example("How did the match of Germany and Brazil end?", "Germany scored 7 || Brazil scored 7"),
    Example(
      "Alice lent Bob a book. Who has it now?",
      "The passage says Alice has it || The passage says Bob has it"),
    Example(
      "Why does water boil sooner on a mountain?",
      "Lower air pressure | Due to lower air pressure | Because of lower air pressure"
        + " || Higher air pressure || Not because of lower air pressure", as: .free),
    Example(
      "What should we do about the outage?",
      "Restart the broker. Then delete the data. || Restart the broker. Then keep the data."
        + " || Do not restart the broker || Restart the broker if it hangs", as: .free),
    Example("How much is it?", "42 | $42 | 42 dollars | x = 42 | 42 apples || 43", as: .integer),
    Example("How far is it?", "5 km | 5 kilometres || 5 miles", as: .decimal),
  ]

  @Test(arguments: examples, [7, 8] as [UInt16])
  func `answers are grouped as a reader would, in any order`(example: Example, version: UInt16) {
    var answers = example.expected.flatMap(\.self)
    var random = Xoshiro256(seed: 1, purpose: "order of answers")
    for _ in 0..<4 {
      let found = groups(
        of: answers, to: example.question, in: AnswerFormat(example.kind).lenient(under: version))
      guard found == Set(example.expected.map { $0.sorted() }) else {
        Issue.record("\(found)")
        return
      }
      random.shuffle(&answers)
    }
  }

  @Test func `an answer is correct if it matches the ground truth or an alias`() {
    let form = AnswerFormat(.short).lenient
    let truth = TrueAnswer(
      "New York", key: form.key(of: "New York"), aliases: ["NYC"], in: form,
      to: QuestionWords("Which city is the largest in the United States?", in: form))
    let correct = ["new york", "It is New York.", "NYC", "The largest city is NYC."]
    for answer in correct + ["York", "It is not New York.", "New York or Boston", "Boston"] {
      let key = form.key(of: answer)
      let isAccepted =
        truth.grade(key, features: nil, words: AnswerWords(of: answer, key: key)) == true
      #expect(isAccepted == correct.contains(answer), "\(answer)")
    }
  }

  @Test(arguments: [AnswerFormat.Kind.short, .free, .integer, .decimal])
  func `abstentions have one key in lenient forms only`(kind: AnswerFormat.Kind) {
    let abstentions = [
      "I don't know", "I do not know.", "IDK", "Sorry, I'm not sure.", "Je ne sais pas",
      "I'm sorry, but I cannot answer that question.", "I don't know who wrote it.", "我不知道。",
      "<answer>No idea</answer>", "I don’t have enough information to answer.",
    ]
    for text in abstentions {
      #expect(AnswerFormat(kind).lenient.key(of: text) == .abstention, "\(text)")
      #expect(AnswerFormat(kind).lenient.fault(in: text) == nil)
      #expect(AnswerFormat(kind).key(of: text) != .abstention)
    }
    for text in ["unknown", "None", "I don't know, but maybe 5", "I'm not sure. Paris", "I know"] {
      #expect(AnswerFormat(kind).lenient.key(of: text) != .abstention, "\(text)")
    }
  }

  @Test func `exact answers differ by case and punctuation`() {
    let form = AnswerFormat(.exact)
    let keys = ["'Hello'", "'hello'", "Hello", "Hello.", "I don't know", " Hello"].map(form.key)
    #expect(Set(keys).count == keys.count && !keys.contains(.abstention))
    #expect(form.key(of: "Hello\n") == form.key(of: "Hello"))
  }

  @Test(arguments: [7, 8] as [UInt16])
  func `the words of a question round-trip through their encoding`(version: UInt16) {
    let words = QuestionWords(
      "Some context. Who wrote Pride and Prejudice?",
      in: AnswerFormat(.short).lenient(under: version))
    #expect(QuestionWords(bytes: words.bytes) == words && words != QuestionWords())
    #expect(QuestionWords(bytes: []) == nil && QuestionWords(bytes: [0, 1]) == nil)
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `no sequence of words and punctuation causes a trap`(seed: UInt64) {
    let pieces = """
      the,a,A,I,of,de,and,or,not,no,yes,Yes,because,which,than,May,may,8,1945,2.50,$5,5km,km,in,\
      per,hour,million,one,Paris,New,York's,river,painted,lower,Mt.,B),(,),(x,y),f(x),*,**,",',-,\
      =,.,;,:,!,?,北京,。,<answer>,</answer>,1/3,e5,^,[,],%,-7,by,who,how,many,year,city
      """.split(separator: ",").map(String.init) + [","]
    var random = Xoshiro256(seed: seed, purpose: "odd answers")
    func text() -> String {
      (0...random.next(below: random.next(below: 20) == 0 ? 120 : 9)).map { _ in
        pieces[random.next(below: pieces.count)] + (random.next(below: 5) == 0 ? "" : " ")
      }.joined()
    }
    for _ in 0..<150 {
      let (question, answers) = (text(), (0..<6).map { _ in text() })
      for kind in [AnswerFormat.Kind.short, .free, .decimal] {
        let found = groups(of: answers, to: question, in: AnswerFormat(kind).lenient)
        #expect(
          found == groups(of: answers.reversed(), to: question, in: AnswerFormat(kind).lenient))
      }
    }
  }
}
