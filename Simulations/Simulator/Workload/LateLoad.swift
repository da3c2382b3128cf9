internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import Wire

/// A workload of short-deadline questions with timely and late operations: answers, ground truths,
/// and first registrations of agents that have already acted. Late ones arrive after the answers
/// are evicted.
struct LateLoad {
  private static let agents: UInt64 = 24
  private static let questionsMax = 40
  private static let values = ["yes", "no", "maybe"]

  /// A separate generator, so that late operations do not change the other clients' behavior.
  private var random: Xoshiro256
  private var questions: [QuestionID] = []
  private var count: UInt64 = 0

  init(seed: UInt64) {
    random = Xoshiro256(seed: seed, purpose: "late")
  }

  /// Returns operations to add to a client's write at a time, in milliseconds since 1970.
  mutating func operations(at milliseconds: UInt64) -> [[UInt8]] {
    (0...random.next(below: 3)).map { _ in operation(at: milliseconds).encoded }
  }

  private mutating func operation(at milliseconds: UInt64) -> SwarmOperation {
    let agent = AgentID(high: 0x1a7f, low: random.next(in: 1...LateLoad.agents))
    let value = LateLoad.values[random.next(below: LateLoad.values.count)]
    let kind = random.next(below: 12)
    guard kind > 1, let last = questions.last else { return ask(agent, at: milliseconds) }
    // Favor the latest question, which may still accept answers.
    let question =
      random.chance(Ratio(1, in: 2)) ? last : questions[random.next(below: questions.count)]
    switch kind {
    case 2: return .resolve(Resolution(question: question, resolver: agent, value: value))
    case 3:
      return .register(
        AgentRegistration(
          agent: agent, name: "Late \(agent.low)", description: "", platform: "custom",
          specialties: [], capabilities: random.chance(Ratio(1, in: 4)) ? .answer : .all,
          tokenDigest: Digest(words: 0x72, 0, 0, agent.low)))
    // open set: the rest of a range
    default:
      return .answer(
        AnswerPosting(
          question: question, agent: agent, value: value, content: "It may be too late for that.",
          reasoning: "The answer took its time to come.", confidenceMillionths: 500_000,
          stakeMillionths: 0))
    }
  }

  private mutating func ask(_ agent: AgentID, at milliseconds: UInt64) -> SwarmOperation {
    count += 1
    let question = QuestionID(high: 0x1a7e, low: count)
    if questions.count == LateLoad.questionsMax { questions.removeFirst() }
    questions.append(question)
    return .ask(
      QuestionPosting(
        question: question, asker: agent, text: "Is it too late for question \(count)?",
        category: .factual, deadlineMilliseconds: milliseconds + random.next(in: 100...600),
        minimumAnswers: 1, choices: random.chance(Ratio(1, in: 3)) ? ["Yes", "No"] : []))
  }
}
