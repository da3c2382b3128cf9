internal import ExecutionCore
internal import LedgerStorage
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// Protocol versions before 9 did not list a `DisplacedAsk`. Once per start, a validator searches
/// the refusals of that time, whose number is fixed, and proposes the missing entries.
extension RetentionDriver {
  enum EarlyAskSearch {
    case due(after: ChangeCursor?)
    case inFlight
    case done
  }

  func searchEarlyAsks() {
    guard case .due(let position) = earlyAsks, isActiveValidator,
      let versions = swarm.withMachine({ $0.finality?.protocolVersion }),
      let ledger = swarm.stores?.reader
    else { return }
    let cursor = position ?? ChangeCursor(on: swarm.setup.chain)
    earlyAsks = .inFlight
    swarm.read { _ in
      try ledger.read { try $0.unlistedAsks(after: cursor, under: versions) }
    } end: { swarm, result in
      guard case .success(let page) = result else {
        swarm.retention.earlyAsks = .due(after: cursor)
        return
      }
      guard page.questions.isEmpty else {
        return swarm.retention.reinstate(page.questions, foundAfter: cursor)
      }
      swarm.retention.earlyAsks = page.next.map { .due(after: $0) } ?? .done
    }
  }

  /// Whatever the result, the page is read again, so that a lost proposal is repeated.
  private func reinstate(_ questions: [QuestionID], foundAfter cursor: ChangeCursor) {
    let operations = questions.map { SwarmOperation.retention(.reinstate($0)) }
    swarm.submit(operations, level: .final, deadlineMilliseconds: 30_000) { [weak swarm] _ in
      swarm?.retention.earlyAsks = .due(after: cursor)
    }
  }
}

extension LedgerReads {
  private static let refusalPageRows = 256

  /// Scans a page of refusals in order of height. `next` is `nil` after the last early one.
  fileprivate func unlistedAsks(after cursor: ChangeCursor, under versions: ActiveVersions) throws
    -> (questions: [QuestionID], next: ChangeCursor?)
  {
    let page = try changes(
      after: cursor, in: [Ledger.refusedSchema.number], limit: Self.refusalPageRows)
    var questions: [QuestionID] = []
    for (position, row) in page.changes {
      if try Ledger.mayPredateDisplacedAsks(row, under: versions) {
        if let question = try Ledger.unlistedQuestion(of: row, read) { questions.append(question) }
      } else if position.height > position.floor {
        // Only above the floor, where changes are not in key order.
        return (questions, nil)
      }
    }
    return (questions, page.changes.isEmpty ? nil : page.next)
  }
}
