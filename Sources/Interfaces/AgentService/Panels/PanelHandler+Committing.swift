internal import MemoryService
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// Writes to an existing consultation.
extension PanelHandler {
  /// Stores a text and finalizes its operation. `isRecorded` says whether the ledger has the
  /// operation, and throws if it never will; it judges before and after the write.
  func commit(
    _ operation: PanelOperation, _ text: PrivateText?, in id: ConsultationID,
    isRecorded: @escaping (Consultation) throws(APIProblem) -> Bool
  ) throws(APIProblem) -> Deferred<Consultation> {
    try load(id).then { before throws(APIProblem) in
      if try isRecorded(before) { return .now(before) }
      let cards = try text.map { text throws(APIProblem) in
        try memory.store(text, for: before.panel)
      }
      return try (cards ?? .now([])).then { cards throws(APIProblem) in
        try finalize(cards + [.panel(operation)])
      }.then { () throws(APIProblem) in
        try load(id)
      }.then { after throws(APIProblem) in
        // Erasing the consultation would not find the text of a rejected operation.
        let orphans = [text?.reference].compactMap(\.self).filter { !after.texts.contains($0) }
        return try erase(orphans, in: after.panel.space, by: agent.agent).map {
          () throws(APIProblem) in
          guard try isRecorded(after) else {
            throw APIProblem(.refusedFinally, "the ledger rejected the write; retry")
          }
          return after
        }
      }
    }
  }

  /// Deletes texts in the name of their author or of the space's owner.
  func erase(
    _ texts: [TextReference], in space: SpaceID, by agent: AgentID
  ) throws(APIProblem) -> Deferred<Void> {
    guard !texts.isEmpty else { return .now(()) }
    return try memory.deletions(of: texts, in: space, by: agent).then {
      operations throws(APIProblem) in
      operations.isEmpty ? .now(()) : try finalize(operations, isLimited: false)
    }
  }

  /// Waits until operations are executed, whether the ledger accepts them or not.
  private func finalize(
    _ operations: [SwarmOperation], isLimited: Bool = true
  ) throws(APIProblem) -> Deferred<Void> {
    try Deferred.attempt { () throws(APIProblem) in
      try write(
        operations, to: [], isLimited: isLimited, again: { _ in .now(()) }, done: { _ in .now(()) })
    }.map { result throws(APIProblem) in
      if case .failure(let problem) = result, problem.kind != .refusedFinally { throw problem }
    }
  }
}
