// Simulates reviews of seeded jobs in the page, and returns each estimate of each run with the true value.
// On hard rows the agents tend to make the same mistake, so that undisputed rows have errors too.
async ([rowCount, hardShare, reviewedShare]) => {
  const { compact, tally } = await import('/page/tally.js')
  const runs = 200
  const accuracies = { strong: 0.95, middling: 0.85, weak: 0.7 }
  let state = 1
  const random = () => (state = state * 48271 % 2147483647) / 2147483647
  const hex = () => Math.floor(random() * 2 ** 24).toString(16).padStart(6, '0')

  function makeQuestion() {
    const isHard = random() < hardShare
    const values = Object.entries(accuracies).map(([agent, accuracy]) => {
      const correct = random() < (isHard ? 0.2 : accuracy)
      return { agent, correct, value: correct ? 'right' : 'wrong' }
    })
    const right = values.filter(({ correct }) => correct).length
    const outcome = { leading: right >= 2 ? 'right' : 'wrong', agreeing: Math.max(right, 3 - right), values }
    return { id: hex() + hex() + hex() + hex(), settled: true, outcome }
  }

  const scores = {}
  for (let run = 0; run < runs; run++) {
    const questions = Array.from({ length: rowCount }, makeQuestion)
    const { left } = tally(questions.map(compact))
    const reviewed = new Set(left.slice(0, reviewedShare * left.length).map(({ id }) => id))
    for (const question of questions) question.resolution = reviewed.has(question.id) ? { value: 'right' } : null
    const score = (name, estimate, isCorrect) => {
      scores[name] ??= []
      if (estimate) scores[name].push({ ...estimate, truth: questions.filter(isCorrect).length / rowCount })
    }
    const { result, agents } = tally(questions.map(compact))
    score('result', result, ({ resolution, outcome }) => resolution || outcome.leading === 'right')
    for (const { agent, accuracy } of agents) {
      score(agent, accuracy, ({ outcome }) => outcome.values.some(value => value.agent === agent && value.correct))
    }
  }
  return scores
}
