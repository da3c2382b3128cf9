internal import Primitives
package import Records

/// Forgetting: for who commits to the rows in another way and takes answers to questions that are
/// over for what they are, as the final ledger does.
///
/// Of answers that are forgotten only the scores of their agents stay. So tables that forgot
/// answers are those of a start that did not read them.
extension LiveTables {
  /// Forgets the answers to a question. O(answers).
  package mutating func forget(answersTo question: QuestionID) {
    precondition(!hashesRows, "the hash over all rows is over answers that are forgotten")
    guard let index = questionIndexes[question] else { return }
    let place = Int(index)
    for (agent, answer) in questions[place].answers {
      agents[Int(agent)].answerCount -= 1
      if answer.standing.contains(.counted) { agents[Int(agent)].answersCounted -= 1 }
    }
    if let time = questions[place].restsAfter {
      restless[RestDue(time: time, question: index)] = nil
    }
    answerCount -= Int(questions[place].answerCount)
    questions[place].answers = ChunkedMap()
    questions[place].words = ChunkedMap()
    texts[index] = nil
    questions[place].sealedCount = 0
    questions[place].answerCount = 0
    questions[place].answersCounted = 0
    questions[place].mark = 0
    questions[place].restsAfter = nil
  }

  /// Takes back answers to a question without a true answer; those that are known stay. Of what was
  /// said in debates only the texts come back: the true answer is compared with them, too.
  package mutating func remember(_ stored: StoredAnswers, to question: QuestionID) {
    precondition(!hashesRows, "the hash over all rows is over answers that come back")
    for word in stored.words { keep(word.text, word.key, to: index(of: question)) }
    for answer in stored.list {
      let question = index(of: answer.question)
      let agent = index(of: answer.agent)
      let place = questions[Int(question)].answers.search(agent)
      if place.isFound { continue }
      keep(answer.text, answer.key, to: question)
      install(AnswerEntry(answer, compact(answer.stamp)), by: agent, to: question, at: place)
    }
  }
}
