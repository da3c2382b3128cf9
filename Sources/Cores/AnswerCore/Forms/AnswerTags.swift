/// The tags in which LLMs are prompted to wrap their answer and reasoning.
enum AnswerTags {
  /// Returns the text between `<answer>` and `</answer>`, or else after `</think>`. A text without
  /// tags, with several answers or with an empty one is unchanged.
  static func content(of text: String) -> String {
    guard text.utf8.contains(0x3c) else { return text }
    var rest = Array(text.utf8)[...]
    if let thought = ranges(of: "</think>", in: rest).last { rest = rest[thought.upperBound...] }
    let (opens, closes) = (ranges(of: "<answer>", in: rest), ranges(of: "</answer>", in: rest))
    if opens.count == 1, closes.count == 1, opens[0].upperBound <= closes[0].lowerBound {
      rest = rest[opens[0].upperBound..<closes[0].lowerBound]
    }
    return rest.contains { $0 > 0x20 } ? String(decoding: rest, as: UTF8.self) : text
  }

  private static func ranges(of tag: StaticString, in text: ArraySlice<UInt8>) -> [Range<Int>] {
    text.indices.compactMap { index in
      guard text[index] == 0x3c else { return nil }
      return BareText.rest(of: text[index...], after: tag).map { index..<$0.startIndex }
    }
  }
}
