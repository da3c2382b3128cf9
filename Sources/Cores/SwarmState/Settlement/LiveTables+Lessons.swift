package import AnswerCore
package import DecisionCore
package import Operations
internal import Primitives
package import Records

/// Teaching: how answers to questions with a form and a true answer become sums (I10).
///
/// Each answer remembers by its standing, and its question by its lesson, what they have taught. So
/// a change of any fact takes that back and adds what is true now. While the answers to a question
/// are reviewed one after the other, those that follow still stand under its last lesson.
extension LiveTables {
  /// The record of an agent in a topic, as declared truths have shown it.
  package func record(of agent: AgentID, in topic: QuestionCategory) -> AgentRecord {
    indexes.agents[agent].map { shownLessons.record(of: $0, in: topic) } ?? AgentRecord()
  }

  /// Whether another question of a category is known with the same choices; rarely a false
  /// positive.
  package func knows(
    choices: [String], of topic: QuestionCategory, in form: AnswerFormat
  ) -> Bool {
    ChoiceListID(choices.map { form.key(of: $0) }, of: topic).map {
      indexes.choiceLists[$0] != nil || indexes.listUses.contains($0)
        || unloading.lists.mayContain(ChoiceListID(spelled: choices, of: topic))
    }
      ?? false
  }

  /// What readers see while an operation is at work.
  var shownLessons: AccuracyStatistics { work.earlier?.lessons ?? lessons }

  /// Counts a question with a list of choices in or out.
  mutating func countList(of posted: QuestionEntry.Posted?, by change: Int) {
    guard let list = posted?.list else { return }
    let uses = (indexes.listUses[list] ?? 0) + change
    indexes.listUses[list] = uses > 0 ? uses : nil
  }

  /// Replaces what an answer has taught by what it teaches.
  mutating func teach(
    _ new: TaughtAnswer?, insteadOf old: TaughtAnswer?, by agent: UInt32, to question: UInt32
  ) {
    if old == new || restoration.areLessonsLoaded { return }
    grounds.records += 1
    if let old { count(old, by: agent, to: question, times: -1) }
    if let new { count(new, by: agent, to: question, times: 1) }
  }

  /// Ends the review of the answers to a question, which now all stand under a lesson.
  mutating func endLesson(of question: UInt32, with new: Lesson?) {
    let old = questions[Int(question)].lesson
    if old == new { return }
    questions[Int(question)].lesson = new
    if restoration.areLessonsLoaded { return }
    grounds.records += 1
    if let old { countTruth(old, in: question, times: -1) }
    if let new { countTruth(new, in: question, times: 1) }
  }

  private mutating func count(
    _ taught: TaughtAnswer, by agent: UInt32, to question: UInt32, times: Int64
  ) {
    let error =
      taught.isRight
      ? nil
      : ErrorSketch.hash(
        question: questions[Int(question)].question.high, answer: taught.key.high)
    let key = AccuracyStatistics.place(of: agent, in: taught.lesson.topic)
    var place = lessons.records.search(key)
    if !place.isFound {
      lessons.records.insert(key, AccuracyStatistics.TopicRecord(), at: place)
      place = lessons.records.search(key)
    }
    lessons.records[place].record.count(error: error, times: times)
    if !lessons.records[place].isDirty {
      lessons.records[place].isDirty = true
      work.changedLessons.append(.record(key))
    }
    if let list = taught.lesson.list.map({ index(of: $0, of: question) }) {
      count(taught, by: agent, in: list, times: times)
    }
    guard taught.lesson.keepsErrors, !taught.isRight || taught.lesson.number != nil else { return }
    var entry = lessons.errors[key] ?? AccuracyStatistics.TopicErrors()
    taught.count(in: &entry.record, question: questions[Int(question)].question, times: times)
    if !entry.isDirty { work.changedLessons.append(.errors(key)) }
    entry.isDirty = true
    lessons.errors[key] = entry
  }

  /// Counts an answer in the agent's table of a list, and in the sum of all.
  private mutating func count(
    _ taught: TaughtAnswer, by agent: UInt32, in list: UInt32, times: Int64
  ) {
    let keys = lessons.lists[Int(list)].choices
    guard let choice = keys.firstIndex(of: taught.key) else {
      preconditionFailure("I3: an answer counts that is none of the choices")
    }
    count(cell: Int(taught.lesson.truth) * keys.count + choice, by: agent, in: list, times: times)
  }

  mutating func count(cell: Int, by agent: UInt32, in list: UInt32, times: Int64) {
    var place = lessons.lists[Int(list)].tables.search(agent)
    if !place.isFound {
      let cells = [UInt32](repeating: 0, count: lessons.lists[Int(list)].common.count)
      lessons.lists[Int(list)].tables.insert(
        agent, AccuracyStatistics.ChoiceTable(cells: cells), at: place)
      place = lessons.lists[Int(list)].tables.search(agent)
    }
    add(times, to: &lessons.lists[Int(list)].tables[place].cells[cell])
    add(times, to: &lessons.lists[Int(list)].common[cell])
    noteChange(of: list)
    if lessons.lists[Int(list)].tables[place].isDirty { return }
    lessons.lists[Int(list)].tables[place].isDirty = true
    work.changedLessons.append(.table(list: list, agent: agent))
  }

  private mutating func countTruth(_ lesson: Lesson, in question: UInt32, times: Int64) {
    guard let list = lesson.list.map({ index(of: $0, of: question) }) else { return }
    add(times, to: &lessons.lists[Int(list)].truths[Int(lesson.truth)])
    noteChange(of: list)
  }

  private func add(_ times: Int64, to sum: inout UInt32) {
    precondition(times > 0 || sum > 0, "I10: more is taken back than was taught")
    sum = UInt32(Int64(sum) + times)
  }

  mutating func noteChange(of list: UInt32) {
    if lessons.lists[Int(list)].isDirty { return }
    lessons.lists[Int(list)].isDirty = true
    work.changedLessons.append(.list(list))
  }

  /// The index of a list, which is a new one when no truth was declared for it; `question` then has
  /// this list.
  private mutating func index(of list: ChoiceListID, of question: UInt32) -> UInt32 {
    if let index = indexes.choiceLists[list] { return index }
    guard let posted = questions[Int(question)].posted, posted.list == list else {
      preconditionFailure("I10: a list is taken back that was never taught")
    }
    return add(AccuracyStatistics.ChoiceList(list, of: posted.category, keys: posted.choiceKeys))
  }

  /// Adds a list of choices; gives its index.
  mutating func add(_ list: AccuracyStatistics.ChoiceList) -> UInt32 {
    let index = UInt32(lessons.lists.count)
    lessons.lists.append(list)
    indexes.choiceLists[list.list] = index
    return index
  }
}

extension Judgement {
  /// What the true answer teaches; `nil` for questions of earlier rules, which teach nothing here.
  var lesson: Lesson? {
    guard let terms = posted.terms, let resolution else { return nil }
    let truth =
      terms.isRecurring && posted.list != nil
      ? posted.choiceKeys.firstIndex(of: resolution.key) : nil
    return Lesson(
      topic: posted.category, list: truth == nil ? nil : posted.list, truth: UInt8(truth ?? 0),
      keepsErrors: terms.policy != nil, number: terms.form.number(of: resolution.key))
  }
}

/// An agent of which declared truths say much.
package struct ExperiencedAgent: Sendable {
  /// The agent.
  package let agent: AgentID
  /// What they say.
  package let record: AgentRecord
  /// Tells the node at which it registered from others, in these tables alone.
  package let owner: Int
}

extension LiveTables {
  /// The registered agents that may answer and have answered at least so many verified questions of
  /// a category, in ascending order. O(agents).
  package func experienced(
    in topic: QuestionCategory, answers least: UInt32
  ) -> [ExperiencedAgent] {
    var found: [ExperiencedAgent] = []
    for (place, entry) in lessons.records
    where place % 4 == UInt32(topic.rawValue - 1) && entry.record.answers >= least {
      let agent = agents[Int(place / 4)]
      guard let registration = agent.registration, agent.may(.answer) else { continue }
      found.append(
        ExperiencedAgent(
          agent: agent.agent, record: entry.record,
          owner: Int(lanes.owners[Int(registration.stamp.lane)])))
    }
    return found.sorted { $0.agent < $1.agent }
  }
}
