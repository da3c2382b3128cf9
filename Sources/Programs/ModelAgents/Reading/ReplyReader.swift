internal import AnswerCore
internal import JSONText
internal import Operations
package import ProgramKit

/// Reads what a language model replied as an answer to its question.
///
/// The model was asked for an object with `answer`, `confidence` and `reasoning`. That is looked
/// for first, wherever it stands; then a choice or a few words that are an answer by themselves.
/// What says nothing clearly is no answer.
package struct ReplyReader {
  private static let answerKeys = ["answer", "value", "choice"]

  private let choices: ChoiceReader?
  private let type: AnswerFormat

  /// Prepares for the replies to a question.
  package init(_ question: AskedQuestion) {
    choices = question.choices.isEmpty ? nil : ChoiceReader(question.choices)
    type = question.form
  }

  /// Reads a reply. If a token limit ended it, only a closed JSON value counts: any other answer
  /// may have lost digits, or its retraction.
  package func read(_ reply: String, isCutOff: Bool = false) throws(ModelFault) -> ProgramAnswer {
    let said = ReplyText.withoutThoughts(reply)
    guard !isCutOff || ReplyText.isClosedJSON(said) else { throw .truncated }
    guard !said.isEmpty else {
      throw .unreadable(
        reply.isEmpty ? "the reply is empty" : "the reply contains reasoning but no answer")
    }
    let found = try answers(in: said)
    // Choices are given as they were asked: `Co` and `CO` are two.
    let form = AnswerFormat(choices == nil ? .short : .choice)
    guard let last = found.last, Set(found.map { form.key(of: $0.displayText) }).count == 1 else {
      let shown = found.map { "'\(ServerMessage.line($0.displayText))'" }
      throw .unreadable("the reply contains several answers: \(shown.joined(separator: ", "))")
    }
    guard type.fault(in: last.displayText) == nil else {
      throw .unreadable("'\(ServerMessage.line(last.displayText))' is not of type \(type.kind.name)")
    }
    return last
  }

  /// The answers that a reply gives, at least one; what says none beside others is passed over, as
  /// the form is that some models repeat before they fill it in.
  private func answers(in said: Substring) throws(ModelFault) -> [ProgramAnswer] {
    var fault: ModelFault?
    var answers: [ProgramAnswer] = []
    var objects = LooseObjectReader(said)
    while let members = objects.next(with: ReplyReader.answerKeys) {
      do throws(ModelFault) { answers.append(try answer(members)) } catch { fault = error }
    }
    if answers.isEmpty && fault == nil {
      for text in ReplyText.answers(in: said, isOneOfMany: choices != nil) {
        do throws(ModelFault) { answers.append(try plain(text)) } catch { fault = error }
      }
    }
    guard answers.isEmpty else { return answers }
    throw fault ?? .unreadable("the reply contains no answer in the requested format")
  }

  /// The answer of an object.
  private func answer(_ members: [LooseMember]) throws(ModelFault) -> ProgramAnswer {
    let text = { (keys: [String]) in members.first { keys.contains($0.key) }?.text }
    var answer = try answer(text(ReplyReader.answerKeys) ?? "")
    let reasoning = ReplyText.bare(text(["reasoning"]) ?? "")
    if !reasoning.isEmpty {
      answer.reasoning = String(
        reasoning.unicodeScalars.prefix(OperationLimits.reasoning.upperBound))
    }
    answer.confidence = text(["confidence"]).flatMap(ReplyReader.confidence)
    return answer
  }

  /// The answer that a few words are by themselves.
  private func plain(_ text: String) throws(ModelFault) -> ProgramAnswer {
    let answer = try answer(text)
    guard choices != nil || ReplyText.isShort(answer.displayText) else {
      throw .unreadable("the reply contains no answer in the requested format")
    }
    return answer
  }

  private func answer(_ text: String) throws(ModelFault) -> ProgramAnswer {
    if let choices {
      if let choice = choices.choice(text) { return ProgramAnswer(value: choice) }
      let bare = ReplyText.bare(text)
      throw bare.isEmpty
        ? .noAnswer : .unreadable("'\(ServerMessage.line(bare))' is not one of the choices")
    }
    let charactersMax = OperationLimits.content.upperBound
    guard text.unicodeScalars.count <= charactersMax else {
      throw .unreadable("the answer is longer than \(charactersMax) characters")
    }
    if type.kind == .exact, !text.isEmpty { return ProgramAnswer(text: text) }
    let bare = ReplyText.bare(text)
    guard !ReplyText.isEvasion(bare) else { throw .noAnswer }
    // The end of a sentence, not of an abbreviation.
    let isSentence = bare.last == "." && bare.firstIndex(of: ".") == bare.indices.last
    return ProgramAnswer(text: isSentence ? String(bare.dropLast()) : bare)
  }

  /// A confidence from 0 to 1, also of per cent; `nil` when it is none.
  private static func confidence(_ text: String) -> JSONValue? {
    let number = text.drop { !$0.isNumber }.prefix { $0.isNumber || $0 == "." || $0 == "," }
    let parts = number.split(omittingEmptySubsequences: false) { $0 == "." || $0 == "," }
    guard !text.contains(where: { "-/".contains($0) }), parts.count <= 2,
      let whole = parts.first.flatMap({ Int64($0) }),
      whole <= 100
    else { return nil }
    let digits = parts.count == 2 ? parts[1].prefix(6) : ""
    guard let fraction = Int64(digits + String(repeating: "0", count: 6 - digits.count)) else {
      return nil
    }
    var millionths = whole * 1_000_000 + fraction
    if text.contains("%") || millionths > 1_000_000 { millionths /= 100 }
    return millionths <= 1_000_000 ? .fixedPoint(millionths, scale: 6) : nil
  }
}
