internal import CoreKit
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit

/// New escrows for the hidden answers of a swarm that was restored on this node alone.
extension SwarmHost {
  private static let answersPerWrite = 64

  /// Escrows the recovered answers with the other validators, so that they count even if this node
  /// is down when their questions close. Completes with whether all escrows are final.
  package func escrowRecoveredAnswers(completion: @escaping (Bool) -> Void) {
    // A restored swarm begins at the protocol version of its backup.
    wait(for: .level, until: moment.instant + .seconds(30)) { [unowned self] in
      hasReachedFloor ? true : nil
    } completion: { [weak self] isWritable in
      guard let self, isWritable != nil else { return completion(false) }
      escrow(machine.recoveredAnswers[...], completion: completion)
    }
  }

  private func escrow(
    _ answers: ArraySlice<[UInt8]>, completion: @escaping (Bool) -> Void
  ) {
    let operations = machine.escrows(of: answers.prefix(Self.answersPerWrite))
    guard !operations.isEmpty else { return completion(true) }
    // Only a validator that has a bundle can hold its escrows, and finality implies that enough do.
    submit(operations, envelopes: [], level: .final, deadlineMilliseconds: 10_000) {
      [weak self] result in
      guard let self, case .reached = result else { return completion(false) }
      escrow(answers.dropFirst(Self.answersPerWrite), completion: completion)
    }
  }
}
