internal import Configuration
internal import JSONText

/// The output of a program or an LLM, parsed as an answer.
///
/// The format is a JSON object with `value`, `content`, `reasoning` and `confidence`, which needs
/// at least `value` or `content`, or with `pass` or `failure` in their place. Other lines, such as
/// logs or a Markdown fence, may surround it.
/// Any other text is the answer itself: the value if it is one short line, otherwise the content.
package struct ProgramOutput: Equatable, Sendable {
  package let answer: ProgramAnswer
  /// The names of unrecognized fields, verbatim.
  package let unknownFields: [String]

  private static let knownFields = [
    "value", "content", "reasoning", "confidence", "pass", "failure",
  ]

  /// Parses a program's complete output. For a structured question, `value` is any JSON.
  package init(_ output: [UInt8], isStructured: Bool = false) throws(ProgramFault) {
    let text = String(decoding: TextDecoder.text(output), as: UTF8.self)
    let lines = ProgramOutput.withoutFence(
      text.split(separator: "\n", omittingEmptySubsequences: false))
    guard let first = lines.firstIndex(where: { !ProgramOutput.isBlank($0) }) else {
      throw .malformed("the output is empty")
    }
    if let (json, isLeading) = try ProgramOutput.object(in: lines, from: first) {
      let answer = try ProgramOutput.answer(json, isStructured: isStructured)
      if isLeading || answer != nil {
        unknownFields = (json.object ?? []).map(\.key).filter {
          !ProgramOutput.knownFields.contains($0)
        }
        guard let answer else {
          let rest = unknownFields.isEmpty ? "" : "; found \(unknownFields[0])"
          throw .malformed("expected a value or content field\(rest)")
        }
        self.answer = answer
        return
      }
    }
    answer = try ProgramOutput.plain(lines[first...].joined(separator: "\n"))
    unknownFields = []
  }

  // MARK: Text around the answer

  /// Strips a Markdown fence that encloses the entire output.
  private static func withoutFence(_ lines: [Substring]) -> ArraySlice<Substring> {
    guard let first = lines.firstIndex(where: { !isBlank($0) }),
      let last = lines.lastIndex(where: { !isBlank($0) }), first < last,
      lines[first].drop(while: \.isWhitespace).hasPrefix("```"),
      lines[last].filter({ !$0.isWhitespace }) == "```"
    else { return lines[...] }
    return lines[(first + 1)..<last]
  }

  private static func isBlank(_ line: Substring) -> Bool { line.allSatisfy(\.isWhitespace) }

  /// Parses the JSON object from the first line that starts with `{` to the last that ends with
  /// `}`. Also returns whether it starts the output, in which case it must be valid.
  private static func object(
    in lines: ArraySlice<Substring>, from first: Int
  ) throws(ProgramFault) -> (JSONValue, isComplete: Bool)? {
    guard let start = lines.firstIndex(where: { $0.drop(while: \.isWhitespace).first == "{" })
    else { return nil }
    let isLeading = start == first
    let end = lines.lastIndex { line in line.last(where: { !$0.isWhitespace }) == "}" } ?? start
    let text = lines[start...max(start, end)].joined(separator: "\n")
    do throws(JSONError) {
      return (try JSONValue.parse(Array(text.utf8)), isLeading)
    } catch {
      guard isLeading else { return nil }
      throw .malformed("\(error)")
    }
  }

  // MARK: The answer

  /// Returns the answer in an object, or `nil` if it has neither value nor content.
  private static func answer(
    _ json: JSONValue, isStructured: Bool
  ) throws(ProgramFault) -> ProgramAnswer? {
    if let error = try text("failure", json) { return .failure(error) }
    if json["pass"] == .bool(true) { return .pass(reason: try text("reasoning", json)) }
    if isStructured, let value = json.nonNull("value"), value.string == nil {
      var answer = ProgramAnswer(structured: value)
      answer.reasoning = try text("reasoning", json)
      answer.confidence = try confidence(json)
      return answer
    }
    let answer = ProgramAnswer(
      value: try text("value", json), content: try text("content", json),
      reasoning: try text("reasoning", json), confidence: try confidence(json))
    return answer.value == nil && answer.content == nil ? nil : answer
  }

  /// Returns a field as a string, or `nil` if it is missing, null or blank.
  private static func text(_ key: String, _ json: JSONValue) throws(ProgramFault) -> String? {
    switch json[key] {
    case nil, .null?: return nil
    case .string(let text)?: return isBlank(text[...]) ? nil : text
    case .integer(let number)?: return "\(number)"
    case .decimal(let number)?: return String(decoding: number.text, as: UTF8.self)
    case .bool(let flag)?: return "\(flag)"
    case .array?, .object?: throw .malformed("\(key) is not a string")
    }
  }

  private static func confidence(_ json: JSONValue) throws(ProgramFault) -> JSONValue? {
    switch json["confidence"] {
    case nil, .null?: return nil
    case .integer(let number)?: return .integer(number)
    case .decimal(let number)?: return .decimal(number)
    case .string, .bool, .array, .object: throw .malformed("confidence is not a number")
    }
  }

  /// Uses text that is not an object as the answer itself, unquoting a JSON string.
  private static func plain(_ text: String) throws(ProgramFault) -> ProgramAnswer {
    var text = text
    // Invalid JSON is treated as plain text.
    switch try? JSONValue.parse(Array(text.utf8)) {
    case .string(let quoted)?: text = quoted
    case .null?: throw .malformed("the output is null")
    case .array?: throw .malformed("the output is an array")
    case .integer?, .decimal?, .bool?, .object?, nil: break
    }
    return ProgramAnswer(text: String(text.trimmed))
  }
}
