internal import AnswerCore
internal import JSONSchema
internal import JSONText
internal import Operations
package import ProgramKit
internal import Replies

/// A parser that extracts the answer to a question from an LLM's reply.
///
/// The prompt requests an object with `answer`, `confidence` and `reasoning`. The parser first
/// searches the entire reply for that object, then for a choice or a short standalone answer. An
/// ambiguous reply is rejected, and so is a boolean, a choice or a number that other words could
/// qualify.
package struct ReplyReader {
  private static let answerKeys = ["answer", "value", "choice"]

  private let choices: ChoiceReader?
  private let type: AnswerFormat
  private let schema: JSONValue?
  private let needsBareValue: Bool

  /// A panel's draft may have words around its value, since panels compare drafts by their own
  /// rules.
  package init(_ question: AskedQuestion, isDraft: Bool = false) {
    choices = question.choices.isEmpty ? nil : ChoiceReader(question.choices, isDraft: isDraft)
    type = isDraft ? question.form : question.form.bare
    schema = question.schema
    needsBareValue = !isDraft && (choices != nil || type.isBare)
  }

  /// Parses a reply. If a token limit truncated it, only a closed JSON value counts: any other
  /// answer may have lost digits, or its retraction.
  package func read(_ reply: String, isTruncated: Bool = false) throws(ModelFault) -> ProgramAnswer
  {
    let content = ReplyText.withoutReasoning(reply)
    guard !isTruncated || ReplyText.isClosedJSON(content) else { throw .truncated }
    guard !content.isEmpty else {
      throw .unreadable(
        reply.isEmpty ? "the reply is empty" : "the reply contains reasoning but no answer")
    }
    if let schema { return try structuredAnswer(in: content, fitting: schema) }
    let candidates = try answers(in: content)
    // Choices are compared verbatim: `Co` and `CO` differ.
    let form = type.isBare ? type : AnswerFormat(choices == nil ? .short : .choice)
    if let last = candidates.last, let fault = type.fault(in: last.displayText) {
      throw .unreadable("'\(ServerMessage.line(last.displayText))' \(fault.text)")
    }
    guard let last = candidates.last,
      Set(candidates.map { form.key(of: $0.displayText) }).count == 1
    else {
      let texts = candidates.map { "'\(ServerMessage.line($0.displayText))'" }
      throw .unreadable("the reply contains several answers: \(texts.joined(separator: ", "))")
    }
    return last
  }

  /// Returns the answers in a reply, at least one. Invalid candidates are skipped if a valid one
  /// exists, because some models echo the template before filling it in.
  private func answers(in content: Substring) throws(ModelFault) -> [ProgramAnswer] {
    var fault: ModelFault?
    var answers: [ProgramAnswer] = []
    var objects = LooseObjectReader(content)
    while let fields = objects.next(with: ReplyReader.answerKeys) {
      do throws(ModelFault) { answers.append(try answer(fields)) } catch { fault = error }
    }
    if answers.isEmpty && fault == nil {
      for text in ReplyText.answers(in: content, isMultipleChoice: choices != nil) {
        do throws(ModelFault) { answers.append(try plain(text)) } catch { fault = error }
      }
      // The others can still contradict it.
      if needsBareValue { answers.append(try answerOnLastLine(of: content)) }
    }
    guard answers.isEmpty else { return answers }
    throw fault ?? .unreadable("the reply contains no answer in the requested format")
  }

  /// Parses prose that ends with the value on a line of its own. What precedes is its reasoning.
  private func answerOnLastLine(of content: Substring) throws(ModelFault) -> ProgramAnswer {
    var lines = content.split(whereSeparator: \.isNewline).filter { !$0.hasPrefix("```") }
    var answer = try answer(ReplyText.withoutEnclosingTags(String(lines.popLast() ?? "")))
    answer.reasoning = ReplyReader.reasoning(lines.joined(separator: "\n"))
    return answer
  }

  /// Parses the answer to a structured question, which must be strict JSON.
  private func structuredAnswer(
    in content: Substring, fitting schema: JSONValue
  ) throws(ModelFault) -> ProgramAnswer {
    let text = ReplyText.embeddedObject(in: String(content)) ?? content
    guard let reply = JSONValue(parsing: text), let value = reply["answer"] else {
      throw .unreadable("the reply is not a JSON object with the field answer")
    }
    guard !value.isNull else { throw .noAnswer }
    if let violation = SchemaCheck(schema).violation(by: value) {
      throw .unreadable("the answer does not fit the schema: \(violation)")
    }
    var answer = ProgramAnswer(structured: value)
    answer.reasoning = ReplyReader.reasoning(reply["reasoning"]?.string)
    answer.confidence = reply["confidence"].flatMap { ReplyReader.confidence($0.compactText) }
    return answer
  }

  /// Parses the answer from an object's fields.
  private func answer(_ fields: [LooseField]) throws(ModelFault) -> ProgramAnswer {
    let text = { (keys: [String]) in fields.first { keys.contains($0.key) }?.text }
    var answer = try answer(text(ReplyReader.answerKeys) ?? "", isField: true)
    answer.reasoning = ReplyReader.reasoning(text(["reasoning"]))
    answer.confidence = text(["confidence"]).flatMap(ReplyReader.confidence)
    return answer
  }

  /// Parses a short plain-text answer.
  private func plain(_ text: String) throws(ModelFault) -> ProgramAnswer {
    let answer = try answer(text)
    guard choices != nil || ReplyText.isShort(answer.displayText) else {
      throw .unreadable("the reply contains no answer in the requested format")
    }
    return answer
  }

  /// Parses an answer. Markup is dropped from prose, but may be the answer in a field: `__init__`.
  private func answer(_ text: String, isField: Bool = false) throws(ModelFault) -> ProgramAnswer {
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
    if isField { return ProgramAnswer(text: ReplyText.withoutControls(text)) }
    // Drop a period that ends a sentence, but not one that ends an abbreviation.
    let isSentence = bare.last == "." && bare.firstIndex(of: ".") == bare.indices.last
    return ProgramAnswer(text: isSentence ? String(bare.dropLast()) : bare)
  }

  private static func reasoning(_ text: String?) -> String? {
    let bare = ReplyText.bare(text ?? "")
    return bare.isEmpty ? nil : ReplyText.prefix(bare, OperationLimits.shortTextMax)
  }

  /// Parses a confidence from 0 to 1, or a percentage. Returns `nil` if it is invalid.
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
