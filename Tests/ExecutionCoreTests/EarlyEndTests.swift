import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// A rule that counts heads, restated without the ledger's code. A response is one value for each
/// field, or `nil` for a pass or a failure.
private struct HeadOracle {
  typealias Response = [String]?

  let required: Int
  /// Every response that an agent can give.
  let alphabet: [Response]

  /// Returns the value of each field, if all of them have the required votes.
  func value(of responses: [Response]) -> [String]? {
    let votes = responses.compactMap(\.self)
    guard let fieldCount = votes.first?.count else { return nil }
    let value = (0..<fieldCount).compactMap { field in
      votes.map { $0[field] }.first { value in votes.count { $0[field] == value } >= required }
    }
    return value.count == fieldCount ? value : nil
  }

  /// Returns the values of all the ways in which the missing agents can respond.
  func values(after given: [Response], missing: Int) -> Set<[String]?> {
    guard missing > 0 else { return [value(of: given)] }
    return Set(alphabet.flatMap { values(after: given + [$0], missing: missing - 1) })
  }
}

/// Properties of the early end: it comes when, and only when, the missing answers cannot matter.
struct EarlyEndTests {
  private static let choices = ["red", "green", "blue"]
  private static let schema = """
    {"type":"object","properties":{"a":{"type":"boolean"},"b":{"type":"boolean"}},\
    "required":["a","b"]}
    """

  /// Plays random responses in a random order, and compares every step with the oracle.
  private func check(
    seed: UInt64, alphabet: [HeadOracle.Response], text: ([String]) -> String,
    json: ([String]) -> String, ask: (DecisionRule, UInt64) throws -> JuryFixture
  ) throws {
    var random = Xoshiro256(seed: seed)
    let count = 1 + random.next(below: 5)
    let least = count / 2 + 1
    let chosen = least + random.next(below: count - least + 1)
    let rules: [(rule: DecisionRule, required: Int)] = [
      (.majority, least), (.all, count), (.atLeast(UInt16(chosen)), chosen),
    ]
    let (rule, required) = rules[random.next(below: rules.count)]
    let oracle = HeadOracle(required: required, alphabet: alphabet)
    // Without a favorite, few questions would be decided.
    let favored = alphabet + Array(repeating: alphabet[0], count: 4)
    let responses = (0..<count).map { _ in favored[random.next(below: favored.count)] }
    var order = Array(0..<count)
    random.shuffle(&order)

    var jury = try ask(rule, UInt64(count))
    var given: [HeadOracle.Response] = []
    for index in order where jury.phase == .open {
      let silence = random.chance(Ratio(1, in: 2)) ? JuryFixture.pass : JuryFixture.failure
      try jury.answer(responses[index].map(text) ?? silence, by: UInt64(index + 1))
      given.append(responses[index])
      let isCertain = oracle.values(after: given, missing: count - given.count).count == 1
      #expect((jury.phase != .open) == isCertain, "\(required) of \(count) after \(given)")
    }
    let expected = oracle.value(of: responses)
    #expect(jury.phase == (expected == nil ? .closed : .consensus))
    #expect(jury.result?.value == expected.map(json) ?? "", "\(required) of \(responses)")
    #expect(jury.history.ledger.brokenInvariant == nil)
  }

  @Test(arguments: UInt64(0)..<80)
  func `a choice ends as soon as it is certain, with the value of all answers`(seed: UInt64) throws
  {
    try check(
      seed: seed, alphabet: Self.choices.map { [$0] } + [nil], text: { $0[0] },
      json: { "\"\($0[0])\"" },
      ask: { try JuryFixture($0, of: $1, form: AnswerFormat(.choice), choices: Self.choices) })
  }

  @Test(arguments: UInt64(0)..<80)
  func `fields end as soon as they are certain, with the value of all answers`(seed: UInt64) throws
  {
    let flags = ["true", "false"]
    let json = { (fields: [String]) in #"{"a":\#(fields[0]),"b":\#(fields[1])}"# }
    try check(
      seed: seed, alphabet: flags.flatMap { first in flags.map { [first, $0] } } + [nil],
      text: json, json: json,
      ask: { rule, count in
        try JuryFixture(rule, of: count, form: AnswerFormat(.structured).byField) {
          $0.schema = Self.schema
        }
      })
  }
}
