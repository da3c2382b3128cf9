internal import ControlCore
internal import NodeCore
internal import ServiceKit
internal import SwarmBackend

/// The settings that decide what retention removes.
private struct RetentionRule {
  /// The period; 0 keeps everything.
  var seconds: UInt64
  /// Whether the period applies to history besides questions.
  var coversAll: Bool

  var removesData: Bool { seconds > 0 }

  /// Whether it removes questions that `other` keeps.
  func isShorter(than other: RetentionRule) -> Bool {
    guard removesData else { return false }
    return !other.removesData || seconds < other.seconds
  }

  /// Whether it removes other history that `other` keeps.
  func purgesMore(than other: RetentionRule) -> Bool {
    guard removesData, coversAll else { return false }
    return !other.coversAll || isShorter(than: other)
  }
}

/// The check that a retention setting removes no data unasked.
extension ControlHandler {
  /// Data that becomes due within this time counts as due at once, so that `90` for `90d` is
  /// noticed even if all questions are new.
  private static let imminentSeconds: UInt64 = 600

  /// Fails if an operation changes retention so that data is, or may be, due at once.
  func requireNothingDue(after operation: ControlOperation) throws(APIProblem) -> Deferred<Void> {
    guard case .setSetting(let setting, let value) = operation,
      [.retentionSeconds, .retentionScope].contains(setting), value > 0
    else { return .now(()) }
    // The local settings may lack a change that was made at another node.
    let reply = request { .read($0, .settings, .linearizable, deadline: context.deadline) }
    return try reply.then { reply throws(APIProblem) in
      guard case .answer(let answer, _) = reply, case .settings(let settings) = answer.content
      else { throw .of(reply) }
      let old = RetentionRule(
        seconds: settings[.retentionSeconds], coversAll: settings.isOn(.retentionScope))
      var new = old
      if setting == .retentionSeconds { new.seconds = value } else { new.coversAll = true }
      guard new.isShorter(than: old) || new.purgesMore(than: old) else { return .now(()) }
      return try history(olderThanSeconds: new.seconds).map { [new] history throws(APIProblem) in
        guard let loss = Self.loss(of: history, from: old, to: new) else { return }
        throw APIProblem(.confirmationRequired, "\(loss); to accept that, set confirm to true")
      }
    }
  }

  /// Returns the history that a period is about to remove; `nil` if this node cannot tell.
  private func history(olderThanSeconds seconds: UInt64) -> Deferred<OldHistory?> {
    guard let ledger = plane.finality else { return .now(nil) }
    let horizon = clock.wallMilliseconds + 1_000 * Self.imminentSeconds
    return .later { done in
      ledger.history(upToMilliseconds: horizon - min(1_000 * seconds, horizon)) {
        // A failed read leaves the history unknown, which needs confirmation too.
        done(.success(try? $0.get()))
      }
    }
  }

  /// Describes what a change of the rule removes; `nil` if nothing.
  private static func loss(of history: OldHistory?, from old: RetentionRule, to new: RetentionRule)
    -> String?
  {
    let period = "a retention period of \(new.seconds) s"
    guard let history else {
      return "\(period) may remove data at once, which this node cannot count without finality"
    }
    var parts: [String] = []
    let mayHaveQuestions = history.questionCount > 0 || !history.isCountExact
    if new.isShorter(than: old), mayHaveQuestions {
      let bound = history.isCountExact ? "" : "at least "
      let noun = history.questionCount == 1 ? "question" : "questions"
      parts.append("\(bound)\(history.questionCount) settled \(noun)")
    }
    if new.purgesMore(than: old), history.hasBlocks {
      parts.append("the older consultations, idempotency records, deleted memories and blocks")
    }
    guard !parts.isEmpty else { return nil }
    let copy =
      history.exporters.isEmpty
      ? "and no exporter is registered"
      : "or once they are exported to \(history.exporters.joined(separator: ", "))"
    return "\(period) removes \(parts.joined(separator: " and ")) within ten minutes, \(copy)"
  }
}
