extension AnswerFormat {
  /// The variant of this form that matches by an answer's first clause, as in protocol version 7.
  package var firstClause: AnswerFormat { lenient(by: .firstClause) }

  /// Returns the lenient variant of a protocol version; the form itself if there is none.
  package func lenient(under version: UInt16) -> AnswerFormat {
    if version < 7 { return self }
    return version == 7 ? firstClause : lenient
  }

  /// Returns the form of a new question without choices under a protocol version.
  package func bare(under version: UInt16) -> AnswerFormat {
    bare.protocolVersion <= version ? bare : lenient(under: version)
  }

  /// Returns the form in which a failure is recorded: before it had its own, that of a pass.
  package static func failure(under version: UInt16) -> AnswerFormat {
    failure.protocolVersion <= version ? failure : pass
  }

  /// Returns a boolean answer without the details after its yes or no, which forms that are not
  /// bare allow, and on which those who share its key need not agree. Other types are unchanged.
  package func withoutDetails(_ answer: String) -> String {
    let hasDetails = answer.utf8.split(whereSeparator: { $0 <= 0x20 }).count > 1
    return kind == .boolean && hasDetails ? text(of: answer) : answer
  }

  /// The protocol version that introduced this form.
  package var protocolVersion: UInt16 {
    switch type.rule {
    case .canonical where kind == .structured: 10
    case .canonical: kind == .exact ? 7 : 4
    case .firstClause: 7
    case .wholeAnswer, .pass: 8
    case .bare, .failure, .byField: 10
    }
  }
}
