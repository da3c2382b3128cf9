/// A counterexample for one key: the longest linearizable prefix and the operations that cannot
/// extend it.
package struct OrderFailure: Sendable, Equatable {
  /// An operation that would have to come next.
  package struct BlockedOperation: Sendable, Equatable {
    package let record: HistoryRecord
    /// The reason it cannot come next.
    package let reason: String
  }

  /// The capacity of `stuck`.
  package static let stuckMax = 8

  package let key: String
  /// The number of definite operations on the key.
  package let operationCount: Int
  /// The length of the longest prefix, in definite operations.
  package let placedCount: Int
  /// The last operations of the prefix.
  package let prefixTail: [HistoryRecord]
  /// The register's state after the prefix.
  package let register: String
  /// One of these would have to come next, and none can.
  package let stuck: [BlockedOperation]

  init(_ deadEnd: PlacementSearch.DeadEnd, of history: KeyHistory, in records: [HistoryRecord]) {
    let formatter = RegisterFormatter(history: history, records: records)
    key = history.definite.first.map { records[$0.record].key } ?? ""
    operationCount = history.definite.count
    placedCount = deadEnd.placedCount
    prefixTail = deadEnd.last.map { records[$0] }
    register = formatter.text(deadEnd.register)
    stuck = deadEnd.candidates.prefix(Self.stuckMax).map { index in
      let operation = history.definite[Int(index)]
      return BlockedOperation(
        record: records[operation.record], reason: formatter.reason(operation, at: deadEnd))
    }
  }

  /// The failure as lines of text.
  package var lines: [String] {
    var lines = ["key \"\(key)\": \(placedCount) of \(operationCount) operations can be linearized"]
    if placedCount > prefixTail.count { lines.append("  …") }
    lines += prefixTail.map { "  \($0.summary)" }
    lines.append("then the register holds \(register), and none of these can come next:")
    for operation in stuck {
      lines.append("  \(operation.record.summary)")
      lines.append("    \(operation.reason)")
    }
    return lines
  }
}

/// A formatter of search state for failure messages.
private struct RegisterFormatter {
  let history: KeyHistory
  let records: [HistoryRecord]

  func text(_ register: Register) -> String {
    guard register.value != Register.absent else { return "nothing" }
    let version = register.isExact ? "version \(register.version)" : "an unknown version"
    return "\(value(register.value)) at \(version)"
  }

  private func value(_ number: Int32) -> String {
    number >= 0 ? "\"\(history.values[Int(number)])\"" : "a value that no client read"
  }

  func reason(_ operation: KeyHistory.DefiniteOperation, at deadEnd: PlacementSearch.DeadEnd)
    -> String
  {
    let (step, register) = (operation.step, deadEnd.register)
    if operation.rank >= 0, Int(operation.rank) != deadEnd.placedWrites,
      let nextWrite = write(rank: deadEnd.placedWrites), nextWrite.step.version != step.version
    {
      let version = nextWrite.step.version ?? 0
      return "version \(version) comes before it: \(records[nextWrite.record].summary)"
    }
    if step.applied(to: register) != nil {
      return "version \(register.version) would be overwritten before other operations observe it"
    }
    switch step.requirement {
    case .anything: break
    case .absent:
      if register.value != Register.absent { return "the key exists" }
    case .present(let expected, let version):
      guard register.value != Register.absent else { return "the key is absent" }
      if let expected, expected != register.value { return writers(of: expected, version: version) }
      if let version, version != register.version { return "version \(version) is not current" }
    }
    return "its version \(step.version ?? 0) is not above \(register.version)"
  }

  private func write(rank: Int) -> KeyHistory.DefiniteOperation? {
    history.definite.first { $0.rank == Int32(rank) }
  }

  private func writers(of value: Int32, version: UInt64?) -> String {
    let writer = history.definite.first { $0.step.effect == .write(value) }
    let text = history.values[Int(value)]
    let isPossible = history.possibleWrites.contains { $0.step.effect == .write(value) }
    guard let writer else {
      return isPossible
        ? "\"\(text)\" was written only with unknown outcome, at no matching point"
        : "no client wrote \"\(text)\""
    }
    guard let written = writer.step.version, let version, written != version else {
      return "\"\(text)\" was written by \(records[writer.record].summary)"
    }
    return "\"\(text)\" was written at version \(written), not at \(version)"
  }
}
