internal import DecisionCore
internal import Primitives

/// Several rules decide on the same questions, and are judged by truths that they were not told.
struct Evaluation {
  /// What to do with the crowd.
  struct Settings {
    /// How many of a hundred truths the rules are told.
    var goldenPercent = 0
    /// How many of a hundred answers are those of a gang.
    var colludersPercent = 0
    /// The precision that coverage is measured at.
    var precisionPercent = 95
    /// What chooses truths and attacks.
    var seed: UInt64 = 1
  }

  /// Where the product uses a rule.
  enum Use: String {
    case nodes = "as nodes decide"
    case estimate = "second opinion"
    case offline = "offline only"
  }

  /// One rule's result.
  struct Entry {
    let rule: String
    /// Where the product uses the rule.
    let use: Use
    /// `nil` when the rule does not take such questions.
    let quality: Quality?
    /// The accuracy in the questions that a gang attacked.
    let attackedAccuracy: Double?
  }

  let settings: Settings
  /// The crowd with its gang.
  let crowd: Crowd
  /// How many truths the rules were told.
  let toldCount: Int
  /// How many others they are judged by.
  let judgedCount: Int
  private(set) var entries: [Entry] = []

  /// The share of each choice of each question as nodes decide, and by the second opinion.
  private(set) var outcomes: (nodes: [[Double]], estimate: [[Double]]) = ([], [])

  private let questions: [AnsweredQuestion]
  private let judged: [Int]
  private let attacked: [Int]

  /// Lets every rule decide.
  init(_ honest: Crowd, _ settings: Settings) {
    var crowd = honest
    let isAttacked = Gang.join(&crowd, percent: settings.colludersPercent, seed: settings.seed)
    let questions = crowd.answered()
    var random = Xoshiro256(seed: settings.seed, purpose: "golden questions")
    var known = questions.indices.filter { questions[$0].truth != .unknown }
    random.shuffle(&known)
    toldCount = min((known.count * settings.goldenPercent + 50) / 100, max(known.count - 1, 0))
    judged = known.dropFirst(toldCount).sorted()
    attacked = judged.filter { isAttacked[$0] }
    judgedCount = judged.count
    var shown = questions
    for place in judged { shown[place].truth = .unknown }
    (self.settings, self.crowd, self.questions) = (settings, crowd, questions)
    decide(shown)
  }

  private mutating func decide(_ shown: [AnsweredQuestion]) {
    let (agentCount, choiceCount) = (crowd.agentCount, crowd.choiceCount)
    judge("equal votes", VotingRules.equalVotes(shown))
    judge("weighted votes", VotingRules.weightedVotes(shown, agentCount: agentCount))
    judge(
      "Dawid-Skene",
      choiceCount.map { DawidSkene.decide(shown, agentCount: agentCount, choiceCount: $0) })
    var roll = VoterRoll(agentCount: agentCount, offeredCount: choiceCount)
    for (number, question) in shown.enumerated() {
      outcomes.nodes.append(roll.decide(question).map { Double($0) / 1_000_000 })
      roll.learn(from: question, number: UInt64(number))
    }
    judge("fused, one by one", outcomes.nodes, .nodes)
    outcomes.estimate = JointDecision.decide(
      shown, agentCount: agentCount, choiceCount: choiceCount
    )
    .map { $0.map { Double($0) / 65_536 } }
    judge("fused, all at once", outcomes.estimate, .estimate)
  }

  private mutating func judge(_ rule: String, _ outcomes: [[Double]]?, _ use: Use = .offline) {
    guard let outcomes, !judged.isEmpty else {
      entries.append(Entry(rule: rule, use: use, quality: nil, attackedAccuracy: nil))
      return
    }
    let underAttack = attacked.isEmpty ? nil : quality(of: outcomes, in: attacked)
    entries.append(
      Entry(
        rule: rule, use: use, quality: quality(of: outcomes, in: judged),
        attackedAccuracy: underAttack?.accuracy))
  }

  private func quality(of outcomes: [[Double]], in places: [Int]) -> Quality {
    Quality(
      places.map { outcomes[$0] }, of: places.map { questions[$0] },
      precisionPercent: settings.precisionPercent)
  }
}
