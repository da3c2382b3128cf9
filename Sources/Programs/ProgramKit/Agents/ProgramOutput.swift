internal import Configuration
internal import JSONText

/// What a program or a language model printed, read as an answer.
///
/// That is a JSON object with `value`, `content`, `reasoning` and `confidence`, of which a value or
/// a content is enough; it may stand between other lines, such as a log's or those of a Markdown
/// fence. Any other text is the answer itself: its value when it is one short line, else its
/// content.
package struct ProgramOutput: Equatable, Sendable {
  /// The answer.
  package let answer: ProgramAnswer
  /// The members that mean nothing here, as written.
  package let unknownMembers: [String]

  private static let known = ["value", "content", "reasoning", "confidence"]

  /// Reads all that a program wrote.
  package init(_ output: [UInt8]) throws(ProgramFault) {
    let text = String(decoding: TextDecoder.text(output), as: UTF8.self)
    let lines = ProgramOutput.withoutFence(
      text.split(separator: "\n", omittingEmptySubsequences: false))
    guard let first = lines.firstIndex(where: { !ProgramOutput.isBlank($0) }) else {
      throw .malformed("the output is empty")
    }
    if let (json, isWhole) = try ProgramOutput.object(in: lines, from: first) {
      let answer = try ProgramOutput.answer(json)
      if isWhole || answer != nil {
        unknownMembers = (json.object ?? []).map(\.key).filter { !ProgramOutput.known.contains($0) }
        guard let answer else {
          let rest = unknownMembers.isEmpty ? "" : "; found \(unknownMembers[0])"
          throw .malformed("expected a value or content field\(rest)")
        }
        self.answer = answer
        return
      }
    }
    answer = try ProgramOutput.plain(lines[first...].joined(separator: "\n"))
    unknownMembers = []
  }

  // MARK: Text around the answer

  /// The lines between those of a Markdown fence, when it holds all there is.
  private static func withoutFence(_ lines: [Substring]) -> ArraySlice<Substring> {
    guard let first = lines.firstIndex(where: { !isBlank($0) }),
      let last = lines.lastIndex(where: { !isBlank($0) }), first < last,
      lines[first].drop(while: \.isWhitespace).hasPrefix("```"),
      lines[last].filter({ !$0.isWhitespace }) == "```"
    else { return lines[...] }
    return lines[(first + 1)..<last]
  }

  private static func isBlank(_ line: Substring) -> Bool { line.allSatisfy(\.isWhitespace) }

  /// The JSON object from the first line that begins like one to the last that ends like one, and
  /// whether it begins the text; one that does must be in order.
  private static func object(
    in lines: ArraySlice<Substring>, from first: Int
  ) throws(ProgramFault) -> (JSONValue, isComplete: Bool)? {
    guard let start = lines.firstIndex(where: { $0.drop(while: \.isWhitespace).first == "{" })
    else { return nil }
    let isWhole = start == first
    let end = lines.lastIndex { line in line.last(where: { !$0.isWhitespace }) == "}" } ?? start
    let text = lines[start...max(start, end)].joined(separator: "\n")
    do throws(JSONError) {
      return (try JSONValue.parse(Array(text.utf8)), isWhole)
    } catch {
      guard isWhole else { return nil }
      throw .malformed("\(error)")
    }
  }

  // MARK: The answer

  /// The answer that an object's members give; `nil` when none of them says one.
  private static func answer(_ json: JSONValue) throws(ProgramFault) -> ProgramAnswer? {
    let answer = ProgramAnswer(
      value: try text("value", json), content: try text("content", json),
      reasoning: try text("reasoning", json), confidence: try confidence(json))
    return answer.value == nil && answer.content == nil ? nil : answer
  }

  /// A member as text; `nil` when it says nothing.
  private static func text(_ key: String, _ json: JSONValue) throws(ProgramFault) -> String? {
    switch json[key] {
    case nil, .null?: return nil
    case .string(let text)?: return isBlank(text[...]) ? nil : text
    case .integer(let number)?: return "\(number)"
    case .decimal(let number)?: return String(decoding: number.text, as: UTF8.self)
    case .bool(let truth)?: return "\(truth)"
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

  /// A text that is no object is the answer itself; JSON's quotes are taken off.
  private static func plain(_ text: String) throws(ProgramFault) -> ProgramAnswer {
    var text = text
    // What is no JSON is plain text.
    switch try? JSONValue.parse(Array(text.utf8)) {
    case .string(let quoted)?: text = quoted
    case .null?: throw .malformed("the output is null")
    case .array?: throw .malformed("the output is an array")
    case .integer?, .decimal?, .bool?, .object?, nil: break
    }
    return ProgramAnswer(text: String(text.trimmed))
  }
}
