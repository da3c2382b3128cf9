internal import HandlerKit
internal import MemoryService
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// Writes to an existing consultation.
extension PanelHandler {
  /// Stores a text and finalizes its operation. `isRecorded`, called before and after the write,
  /// returns whether the ledger has the operation and throws if it never will.
  func commit(
    _ operation: PanelOperation, _ text: PrivateText?, in id: ConsultationID,
    isRecorded: @escaping (Consultation) throws(APIProblem) -> Bool
  ) throws(APIProblem) -> Deferred<Consultation> {
    func checkRecorded(_ state: Consultation) throws(APIProblem) -> Deferred<Bool> {
      do throws(APIProblem) { return .now(try isRecorded(state)) } catch {
        guard error.kind != .notReady else { throw error }
        return try eraseUnlessRecorded(text, in: state).map { () throws(APIProblem) in throw error }
      }
    }
    return try load(id).then { before throws(APIProblem) in
      try checkRecorded(before).then { isKnown throws(APIProblem) in
        if isKnown { return .now(before) }
        if text != nil { try requireSigner() }
        let cards = try text.map { text throws(APIProblem) in
          try store(text, for: before.request, to: before.panel)
        }
        return try (cards ?? .now([])).then { cards throws(APIProblem) in
          try finalize(cards + [.panel(operation)])
        }.then { () throws(APIProblem) in
          try load(id)
        }.then { after throws(APIProblem) in
          try checkRecorded(after).then { isKnown throws(APIProblem) in
            guard isKnown else {
              throw APIProblem(.refusedFinally, "the ledger rejected the write; retry")
            }
            return try eraseUnlessRecorded(text, in: after).map { after }
          }
        }
      }
    }
  }

  /// Deletes the text of a rejected operation, which erasing the consultation would not find.
  func eraseUnlessRecorded(_ text: PrivateText?, in consultation: Consultation) throws(APIProblem)
    -> Deferred<Void>
  {
    guard let text, !consultation.texts.contains(text.reference) else { return .now(()) }
    return try erase([text.reference], in: consultation.panel.space, by: agent.agent)
  }

  /// Deletes texts on behalf of their author or of the space's owner.
  func erase(
    _ texts: [TextReference], in space: SpaceID, by agent: AgentID
  ) throws(APIProblem) -> Deferred<Void> {
    guard !texts.isEmpty else { return .now(()) }
    return try memory.deletions(of: texts, in: space, by: agent).then {
      operations throws(APIProblem) in
      operations.isEmpty ? .now(()) : try finalize(operations)
    }
  }

  /// Waits until operations are executed, whether the ledger accepts them or not. They are not rate
  /// limited: the asker's rate limit already bounds them, and limiting members would starve
  /// admitted questions.
  private func finalize(
    _ operations: [SwarmOperation]
  ) throws(APIProblem) -> Deferred<Void> {
    try Deferred.attempt { () throws(APIProblem) in
      try write(
        operations, to: [], isLimited: false, retry: { _ in .now(()) }, done: { _ in .now(()) })
    }.map { result throws(APIProblem) in
      if case .failure(let problem) = result, problem.kind != .refusedFinally { throw problem }
    }
  }
}
