internal import LaneStorage
internal import NodeCore
internal import ServiceKit
internal import SwarmState

extension Reader: RowSource {}

/// Answers at rest, which are read when something needs them.
extension SwarmHost {
  /// Reads what the tables wait for, on a thread that does nothing else.
  func find(_ wanted: [LoadRequest]) {
    guard let stores else { return }
    let (packed, ledger) = (
      wanted.map { PackedAnswers($0, of: machine.tables) }, stores.urgentReader
    )
    // Storage that has stopped has told so.
    _ = stores.storage.read(as: .urgent) { reader in
      try SwarmRepair.findingDamagedRows {
        if packed.allSatisfy({ $0 != nil }) {
          try reader.beginSnapshot(currentIn: PackedAnswers.liveTables)
        }
        return try zip(wanted, packed).flatMap { wanted, packed in
          try packed?.read(from: ledger, beside: reader).map { [$0] } ?? reader.find([wanted])
        }
      }
    } completion: { [inbox = stores.inbox] outcome in
      inbox.call { $0.take(outcome) }
    }
  }

  private func take(_ outcome: Result<[LoadResult], any Error>) {
    switch outcome {
    case .success(let found): step(.answersLoaded(found))
    // Told by storage.
    case .failure(let error) where error is StorageCorruption: break
    case .failure(let error): fail("stored answers cannot be read: \(error)")
    }
  }

  /// Why answers were read that are not those expected: others came, or they are damaged.
  func fault(of moved: AnswersChanged) -> ReadFault {
    guard machine.tables.checksum(of: moved.question) == moved.checksum else { return .moved }
    reportDamagedAnswers()
    return .failed("stored answers are corrupt")
  }

  func reportDamagedAnswers() {
    stores?.inbox.report(StorageCorruption(.state, ["stored answers differ from what was written"]))
  }
}
