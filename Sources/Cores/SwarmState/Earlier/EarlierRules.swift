internal import AnswerCore
package import Operations
package import Records

/// The rules that earlier protocol versions lack, by the time of the operation that they apply to.
extension ActiveVersions {
  /// No activation: only the operations that every protocol version has count.
  package static let unknown = ActiveVersions(current: ProtocolVersion.initial, activations: [])

  /// Whether operations of a version count at any time, since every chain has them.
  static func isAlwaysActive(_ version: UInt16) -> Bool { version <= ProtocolVersion.initial }

  /// Whether every node has kept the displaced answers of a time.
  func keepsDisplacedAnswers(at time: HybridTime) -> Bool { isActive(7, at: time) }

  /// Whether a duplicate change of a counter at a time is counted once its request is purged.
  func countsPurgedDuplicates(at time: HybridTime) -> Bool { isActive(8, at: time) }
}

/// The rules that earlier protocol versions lack, by the version that the tables have adopted.
extension LiveTables {
  /// Whether superseded writes of records are pruned.
  var prunesWrites: Bool { protocolVersion >= 2 }

  /// Whether a `Guess` neither makes a consensus nor costs a stake. From protocol version 10, that
  /// holds for every question that reads whole answers, whatever its node chose. A question that
  /// had ended by then keeps its stored decision.
  ///
  /// A numeric question that was not asked as strict has no `QuestionWords`, so a word of the
  /// question beside a number counts as a guess. That can only withhold a consensus.
  func matchesStrictly(_ posted: QuestionEntry.Posting) -> Bool {
    guard let terms = posted.terms, let policy = terms.policy else { return false }
    let isStrictByVersion = protocolVersion >= 10 && terms.form.readsWholeAnswer
    return policy.isStrict || isStrictByVersion
  }

  /// Whether a limit on newcomers covers ties, grouping and early ends too, and not only weights.
  func protectsEstablished(_ terms: QuestionTerms?) -> Bool {
    guard protocolVersion >= 10, let policy = terms?.policy else { return false }
    return policy.limitsNewcomers
  }

  /// Returns the stamps of a record's retained writes from before copies kept their origin.
  package func earlierWrites(of record: RecordID) -> [OperationStamp] {
    (entry(of: record)?.history ?? []).map { lanes.expand($0.stamp) }.filter {
      predatesOrigins($0.time)
    }
  }

  /// Whether a write at a time is from before copies kept their origin.
  package func predatesOrigins(_ time: HybridTime) -> Bool { !activeVersions.isActive(8, at: time) }
}
