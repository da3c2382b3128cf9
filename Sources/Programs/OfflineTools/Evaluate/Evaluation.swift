internal import DecisionCore
internal import Primitives

/// A comparison of aggregation rules on the same questions, scored against held-out ground truth.
struct Evaluation {
  /// The parameters of an evaluation.
  struct Settings {
    /// The percentage of the ground truth that is revealed to the rules.
    var goldenPercent = 0
    /// The percentage of answers that come from colluders.
    var colludersPercent = 0
    /// The precision that coverage is measured at.
    var precisionPercent = 95
    /// The seed that selects the revealed truths and the attacked questions.
    var seed: UInt64 = 1
  }

  /// A rule's role in the product.
  enum Use: String {
    case nodes = "as nodes decide"
    case estimate = "second opinion"
    case offline = "offline only"
  }

  /// One rule's result.
  struct Entry {
    let rule: String
    let use: Use
    /// `nil` if the rule does not support such questions.
    let quality: Quality?
    /// The accuracy on the questions that colluders attacked.
    let attackedAccuracy: Double?
  }

  let settings: Settings
  /// The data set, including colluders.
  let crowd: Crowd
  /// The number of ground truths revealed to the rules.
  let revealedCount: Int
  /// The number of ground truths held out for scoring.
  let heldOutCount: Int
  private(set) var entries: [Entry] = []

  /// Each question's vote share per choice, under the nodes' rule and under the second opinion.
  private(set) var outcomes: (nodes: [[Double]], estimate: [[Double]]) = ([], [])

  private let questions: [AnsweredQuestion]
  private let heldOutIndices: [Int]
  private let attackedIndices: [Int]

  /// Runs and scores every rule.
  init(_ honestCrowd: Crowd, _ settings: Settings) {
    var crowd = honestCrowd
    let isAttacked = Colluders.join(&crowd, percent: settings.colludersPercent, seed: settings.seed)
    let questions = crowd.answered()
    var random = Xoshiro256(seed: settings.seed, purpose: "golden questions")
    var labeledIndices = questions.indices.filter { questions[$0].truth != .unknown }
    random.shuffle(&labeledIndices)
    revealedCount = min(
      (labeledIndices.count * settings.goldenPercent + 50) / 100, max(labeledIndices.count - 1, 0))
    heldOutIndices = labeledIndices.dropFirst(revealedCount).sorted()
    attackedIndices = heldOutIndices.filter { isAttacked[$0] }
    heldOutCount = heldOutIndices.count
    var maskedQuestions = questions
    for index in heldOutIndices { maskedQuestions[index].truth = .unknown }
    (self.settings, self.crowd, self.questions) = (settings, crowd, questions)
    decide(maskedQuestions)
  }

  private mutating func decide(_ maskedQuestions: [AnsweredQuestion]) {
    let (agentCount, choiceCount) = (crowd.agentCount, crowd.choiceCount)
    score("equal votes", VotingRules.equalVotes(maskedQuestions))
    score("weighted votes", VotingRules.weightedVotes(maskedQuestions, agentCount: agentCount))
    score(
      "Dawid-Skene",
      choiceCount.map {
        DawidSkene.decide(maskedQuestions, agentCount: agentCount, choiceCount: $0)
      })
    var roll = VoterRoll(agentCount: agentCount, optionCount: choiceCount)
    for (number, question) in maskedQuestions.enumerated() {
      outcomes.nodes.append(roll.decide(question).map { Double($0) / 1_000_000 })
      roll.learn(from: question, number: UInt64(number))
    }
    score("fused, one by one", outcomes.nodes, .nodes)
    outcomes.estimate = JointDecision.decide(
      maskedQuestions, agentCount: agentCount, choiceCount: choiceCount
    )
    .map { $0.map { Double($0) / 65_536 } }
    score("fused, all at once", outcomes.estimate, .estimate)
  }

  private mutating func score(_ rule: String, _ outcomes: [[Double]]?, _ use: Use = .offline) {
    guard let outcomes, !heldOutIndices.isEmpty else {
      entries.append(Entry(rule: rule, use: use, quality: nil, attackedAccuracy: nil))
      return
    }
    let underAttack = attackedIndices.isEmpty ? nil : quality(of: outcomes, in: attackedIndices)
    entries.append(
      Entry(
        rule: rule, use: use, quality: quality(of: outcomes, in: heldOutIndices),
        attackedAccuracy: underAttack?.accuracy))
  }

  private func quality(of outcomes: [[Double]], in indices: [Int]) -> Quality {
    Quality(
      indices.map { outcomes[$0] }, of: indices.map { questions[$0] },
      precisionPercent: settings.precisionPercent)
  }
}
