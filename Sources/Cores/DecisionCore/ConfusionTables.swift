/// Per-agent confusion matrices, for questions that share one list of 2 to 10 choices.
///
/// Dawid and Skene (1979) count how often each agent answers `l` when `t` is true. Most agents have
/// fewer answers than a matrix has cells, so each row has a prior of four pseudo-answers, with the
/// agent's own accuracy and the pooled error distribution of all agents.
package struct ConfusionTables: Sendable {
  /// The supported numbers of choices. Larger matrices would stay too sparse.
  package static let choices = 2...10
  /// The number of pseudo-answers in each row's prior.
  private static let pseudoCount: Int64 = 4

  /// The number of choices.
  let count: Int
  /// Counts by agent, true choice and given choice, scaled by `Score.one`.
  private var agentCells: [Int64] = []
  /// The number of answers in each agent's matrix.
  private var answerCounts: [Int64] = []
  /// The lookup for stored matrices, used instead of `agentCells` if set.
  private var storedTable: (@Sendable (Int) -> [UInt32]?)?
  /// The sum of all agents' matrices.
  private var pooledCells: [Int64]
  /// The number of times each choice was true, plus one, scaled by `Score.one`.
  private var truths: [Int64]

  /// Creates empty matrices for agents `0..<agentCount`.
  package init(agentCount: Int, choiceCount: Int) {
    precondition(ConfusionTables.choices.contains(choiceCount), "\(choiceCount) choices")
    count = choiceCount
    agentCells = [Int64](repeating: 0, count: agentCount * choiceCount * choiceCount)
    answerCounts = [Int64](repeating: 0, count: agentCount)
    pooledCells = [Int64](repeating: 0, count: choiceCount * choiceCount)
    truths = [Int64](repeating: Score.one, count: choiceCount)
  }

  /// Wraps stored matrices, which have one row per true choice: the pooled matrix, the number of
  /// times each choice was true, and a lookup for an agent's matrix, if it has one. The lookup is
  /// lazy, because loading all matrices would take 8 K² bytes per answer.
  package init(
    pooledCells cells: [UInt32], truths counts: [UInt32],
    table: @escaping @Sendable (_ agent: Int) -> [UInt32]?
  ) {
    count = counts.count
    precondition(
      ConfusionTables.choices.contains(count) && cells.count == count * count,
      "a table of \(cells.count) cells for \(count) choices")
    pooledCells = cells.map { Int64($0) * Score.one }
    truths = counts.map { (Int64($0) + 1) * Score.one }
    storedTable = table
  }

  /// Resets all counts.
  mutating func clear() {
    for index in agentCells.indices { agentCells[index] = 0 }
    for index in answerCounts.indices { answerCounts[index] = 0 }
    for index in pooledCells.indices { pooledCells[index] = 0 }
    for index in truths.indices { truths[index] = Score.one }
  }

  /// Adds a question's answers, weighted by `belief`: the probability that each choice is true.
  mutating func count(_ answers: [ChosenAnswer], believing belief: [Int64]) {
    precondition(storedTable == nil, "stored tables cannot be updated")
    guard belief.contains(where: { $0 > 0 }) else { return }
    for answer in answers { answerCounts[answer.agent] += 1 }
    for (truth, probability) in belief.enumerated() where probability > 0 {
      truths[truth] += probability
      for answer in answers {
        let cell = truth * count + answer.choice
        agentCells[answer.agent * count * count + cell] += probability
        pooledCells[cell] += probability
      }
    }
  }

  /// Returns the statistics pooled over all agents. They are valid until the counts change.
  func pooled() -> PooledConfusion { PooledConfusion(pooledCells: pooledCells, truths: truths) }

  /// Returns each choice's probability according to the answering agents' matrices, and the weight
  /// of that estimate relative to track records, which weigh 65,536. The weight grows with the
  /// answers in the matrices; answers to questions with other choices do not count.
  func posterior(
    on answers: [ChosenAnswer], factors: [Int64], accuracies: [Int64], pooled: PooledConfusion
  ) -> (probabilities: [Int64], weight: Int64) {
    var scores = pooled.scores
    var table = [Int64](repeating: 0, count: count * count)
    var answerCount: Int64 = 0
    for (index, answer) in answers.enumerated() {
      answerCount += read(answer.agent, into: &table)
      add(
        answer.choice, table, accuracy: accuracies[index], factor: factors[index], pooled,
        to: &scores)
    }
    let mean = answerCount / Int64(answers.count)
    let weight = 4 * (65_536 * mean / (mean + 2 * Int64(table.count) + 1))
    return (Score.probabilities(scores) { _ in true }, weight)
  }

  /// Reads an agent's matrix and returns the number of answers in it.
  private func read(_ agent: Int, into table: inout [Int64]) -> Int64 {
    guard let storedTable else {
      let first = agent * table.count
      for cell in table.indices { table[cell] = agentCells[first + cell] }
      return answerCounts[agent]
    }
    guard let cells = storedTable(agent) else {
      for cell in table.indices { table[cell] = 0 }
      return 0
    }
    precondition(cells.count == table.count, "a table of another list")
    var sum: Int64 = 0
    for (cell, number) in cells.enumerated() {
      sum += Int64(number)
      table[cell] = Int64(number) * Score.one
    }
    return sum
  }

  /// Adds an answer's log-likelihood, from its agent's matrix, to each choice's score.
  private func add(
    _ choice: Int, _ table: [Int64], accuracy: Int64, factor: Int64, _ pooled: PooledConfusion,
    to scores: inout [Int64]
  ) {
    let inaccuracy = Score.one - accuracy
    let table = table.span
    let errors = pooled.errors.span
    for truth in 0..<count {
      let row = truth * count
      // The diagonal cell holds the accuracy, not an error rate.
      var sum = ConfusionTables.pseudoCount * (accuracy - 1)
      for cell in row..<row + count {
        sum +=
          table[cell]
          + ConfusionTables.pseudoCount * max(1, (inaccuracy * errors[cell]) >> 16)
      }
      let expected = choice == truth ? accuracy : max(1, (inaccuracy * errors[row + choice]) >> 16)
      let smoothed = table[row + choice] + ConfusionTables.pseudoCount * expected
      let evidence = Score.log2(smoothed) - Score.log2(sum) + pooled.shrinkage[row + choice]
      scores[truth] += (evidence * factor) >> 8
    }
  }
}

/// Confusion statistics pooled over all agents.
struct PooledConfusion: Sendable {
  /// For each true choice, the distribution of errors over the other choices, in 1/65,536.
  let errors: [Int64]
  /// A correction to the evidence, in 1/1,024 bit, that removes a quarter of the pooled deviation
  /// from uniform errors. It keeps the matrices from drifting away from the votes.
  let shrinkage: [Int64]
  /// Half of each choice's log prior.
  let scores: [Int64]

  init(pooledCells: [Int64], truths: [Int64]) {
    let count = truths.count
    var cells = pooledCells
    var rows = [Int64](repeating: 0, count: count)
    for truth in 0..<count {
      for choice in 0..<count {
        cells[truth * count + choice] +=
          Score.one / Int64(2 * count) + (truth == choice ? Score.one : 0)
        rows[truth] += cells[truth * count + choice]
      }
    }
    let correct = (0..<count).reduce(0) { $0 + cells[$1 * count + $1] }
    let total = rows.reduce(0, +)
    let logHitRate = Score.log2(correct) - Score.log2(total)
    let logMissRate =
      Score.log2(max(1, total - correct)) - Score.log2(total) - Score.log2(Int64(count - 1))
    var errors = [Int64](repeating: 0, count: cells.count)
    var shrinkage = errors
    for truth in 0..<count {
      let row = truth * count
      for choice in 0..<count {
        let cell = cells[row + choice]
        if choice != truth { errors[row + choice] = max(1, cell * Score.one / rows[truth]) }
        let observed = Score.log2(cell) - Score.log2(rows[truth])
        shrinkage[row + choice] = ((choice == truth ? logHitRate : logMissRate) - observed) >> 2
      }
      let sum = max(1, errors[row..<row + count].reduce(0, +))
      for choice in 0..<count { errors[row + choice] = errors[row + choice] * Score.one / sum }
    }
    let questions = Score.log2(truths.reduce(0, +))
    scores = truths.map { (Score.log2($0) - questions) >> 1 }
    self.errors = errors
    self.shrinkage = shrinkage
  }
}
