/// The short answer within a sentence, for panels, which derive each draft's key without the
/// others. Details cannot be compared then, so a reply that has any is left as it is.
package enum ShortAnswer {
  /// The size of the longest reply that is worth reading.
  package static let replyBytesMax = 400
  private static let piecesMax = 8

  /// Returns the part of a reply that answers the question, if the rest only restates it.
  /// Without `allowsGuess`, that includes the rest after a yes or no.
  package static func stated(
    by text: String, to question: String, allowsGuess: Bool = true
  ) -> String? {
    guard PlainText.bytes(of: question).contains(0x3f) else { return nil }
    let asked = QuestionWords(question, in: AnswerFormat(.short).lenient)
    let reply = Reply(AnswerWords(ProseText.scanner(of: text).words), to: asked)
    guard
      var focus = reply.proposals.map(\.focus).first(where: {
        Assertion(of: $0, in: reply).saysNothingElse
          && (allowsGuess || Guess(reply, beside: $0) == .none)
      })
    else { return nil }
    if reply.words.dropFirst(focus.upperBound).first?.role == .unit {
      focus = focus.lowerBound..<focus.upperBound + 1
    }
    guard focus.count < reply.length, focus.count <= piecesMax else { return nil }
    let (wanted, bytes) = (reply.words[focus].map(\.hash).sorted(), Array(text.utf8))
    // Scripts without spaces can be cut before any character.
    let cuts =
      [0] + bytes.indices.dropFirst().filter { bytes[$0 - 1] <= 0x20 || bytes[$0] >= 0xe3 } + [
        bytes.count
      ]
    for length in 1...piecesMax {
      for (start, end) in zip(cuts, cuts.dropFirst(length)) {
        let piece = String(
          decoding: BareText.bytes(
            of: PlainText.bytes(of: String(decoding: bytes[start..<end], as: UTF8.self))),
          as: UTF8.self)
        if ProseText.scanner(of: piece).words.map(\.hash).sorted() == wanted { return piece }
      }
    }
    return nil
  }
}

extension Assertion {
  fileprivate var saysNothingElse: Bool {
    if isYesOrNo { return expectation == .yesOrNo }
    let others = words.indices.filter { !focus.contains($0) }
    guard !others.contains(where: reply.isNew) else { return false }
    if !isMissing.contains(true) || isExpectedEntity && isNamed { return true }
    // `Germany scored 7` may leave out Brazil, and `Restart the broker` the client.
    let omitsName =
      zip(reply.question.sequence, isMissing).contains { $0.isName && $1 }
      && others.contains { words[$0].isName }
    let followsCopula = words[..<focus.lowerBound].last { !$0.isOne(of: ReplyWords.articles) }.map {
      $0.isOne(of: WordRoles.copulas) || $0.role == .foreignFiller
        || $0.flags.contains(.possessive) && $0.isFiller
    }
    return !omitsName
      && (isExpectedEntity
        && previous.map { words[$0].role != .preposition || head.isDatePart } != false
        || followsCopula == true && next == nil)
  }
}
