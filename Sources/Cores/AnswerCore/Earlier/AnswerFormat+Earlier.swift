extension AnswerFormat {
  /// The variant of this form that matches by an answer's first clause, as in protocol version 7.
  package var firstClause: AnswerFormat { lenient(by: .firstClause) }

  /// Returns the lenient variant of a protocol version; the form itself if there is none.
  package func lenient(under version: UInt16) -> AnswerFormat {
    if version < 7 { return self }
    return version == 7 ? firstClause : lenient
  }

  /// The protocol version that introduced this form.
  package var protocolVersion: UInt16 {
    switch type.rule {
    case .canonical: kind == .exact ? 7 : 4
    case .firstClause: 7
    case .wholeAnswer, .pass: 8
    }
  }
}
