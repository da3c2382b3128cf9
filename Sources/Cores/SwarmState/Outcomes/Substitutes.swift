internal import AnswerCore
internal import Operations
internal import Primitives
package import Records

/// The answers and debate messages that the ledger accepted in place of a question's live ones.
package struct Substitutes: Sendable {
  fileprivate var answers: [CountedAnswers.Answer] = []
  fileprivate var messages: [(key: DebateEntryKey, entry: DebateEntry)] = []
  fileprivate var texts: [(key: AnswerKey, features: TextFeatures?)] = []
  /// The sum of the first 64 bits of the rows' digests.
  fileprivate(set) var checksum: UInt64 = 0

  /// Whether one of them takes the place of a live message.
  func contains(_ key: DebateEntryKey) -> Bool { messages.contains { $0.key == key } }

  /// Adds them to answers from which the refused ones were removed.
  func add(to counted: inout CountedAnswers) {
    for answer in answers {
      let index = counted.list.firstIndex { $0.time > answer.time } ?? counted.list.count
      counted.list.insert(answer, at: index)
    }
    for (key, entry) in messages {
      guard let index = counted.messages.firstIndex(where: { $0.0 == key }) else { continue }
      counted.messages[index].1 = entry
    }
    for case (let key, let features?) in texts { counted.texts?[key] = features }
  }
}

extension LiveTables {
  /// Judges rows of the ledger as if the live tables had them.
  package func substitutes(
    answers: [StoredAnswer], messages: [StoredDebateMessage], to question: QuestionID
  ) -> Substitutes {
    var substitutes = Substitutes()
    guard !answers.isEmpty || !messages.isEmpty else { return substitutes }
    guard let index = indexes.questions[question] else {
      let unloaded = view(of: question)
      return unloaded?.substitutes(answers: answers, messages: messages, to: question)
        ?? substitutes
    }
    // The ledger has checked its own deadline, which differs if it has another copy of the ask.
    let judgement = visibleJudgement(of: index, ignoresDeadline: true)
    for answer in answers {
      guard let agent = indexes.agents[answer.agent] else { continue }
      let standing = visibleStanding(of: answer, by: agent, under: judgement)
      guard standing.contains(.counted) else { continue }
      substitutes.answers.append(CountedAnswers.Answer(answer, by: agent, standing))
      substitutes.texts.append((answer.key, answer.text))
      substitutes.checksum &+= answer.rowDigest.words.0
    }
    for message in messages where message.kind != .critique {
      guard let agent = indexes.agents[message.agent] else { continue }
      substitutes.messages.append(message.position(of: agent))
      substitutes.texts.append((message.key, message.text))
      substitutes.checksum &+= message.rowDigest.words.0
    }
    return substitutes
  }
}

extension StoredDebateMessage {
  /// Returns a revision or a vote as a decision reads it, which is without its stamp.
  func position(of author: UInt32) -> (key: DebateEntryKey, entry: DebateEntry) {
    (
      DebateEntryKey(round: round, kind: kind, agent: author, target: author),
      DebateEntry(
        key: key, stamp: CompactStamp(time: 0, number: 0, lane: 0, index: 0),
        rowDigest: rowDigest, spelling: spelling, words: words)
    )
  }
}
