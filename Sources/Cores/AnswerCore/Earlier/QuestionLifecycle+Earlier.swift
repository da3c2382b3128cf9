extension QuestionLifecycle {
  /// Whether the ledger accepts any answer that is executed before the question ends, and follows
  /// every disagreement with a debate. It then counts other answers than the live tables.
  package static func debatesAutomatically(under version: UInt16) -> Bool { version < 3 }

  /// Returns `gracePeriod` in a block of a protocol version.
  package static func gracePeriod(under version: UInt16) -> UInt64 {
    debatesAutomatically(under: version) ? 0 : gracePeriod
  }

  /// Whether an automatic debate has another round.
  var hasAutomaticRoundLeft: Bool { round < 3 }
}
