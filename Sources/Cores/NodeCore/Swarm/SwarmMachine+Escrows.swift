internal import BFTCore
internal import CoreKit
internal import Operations
internal import Records
internal import SwarmState

/// Escrows: how a hidden answer outlives the node that took it. See `AnswerEscrow` and
/// `HeldEscrows`.
extension SwarmMachine {
  /// Encrypts an answer for the other validators; `nil` when they are too few.
  mutating func escrow(of answer: [UInt8]) -> AnswerEscrow? {
    guard let validators = finality?.engine.validators else { return nil }
    let own = node
    let holders = validators.members.filter { $0 != own }.compactMap { escrows.secret(with: $0) }
    let threshold = AnswerEscrow.threshold(among: validators)
    guard holders.count >= threshold else { return nil }
    return AnswerEscrow(answer, by: configuration.key, holders: holders, threshold: threshold)
  }

  /// Holds an escrow until its question is opened, if this node has a share of it.
  mutating func hold(_ held: HeldEscrow) -> Bool {
    guard let question = tables.question(held.sealed.question), question.terms?.policy != nil else {
      return false
    }
    return escrows.hold(held, until: question.deadlineMilliseconds)
  }

  /// Looks at a bundle that was applied. An escrow is stored in the same step as its bundle, so a
  /// restart finds it without reading lanes.
  mutating func noteEscrows(in bundle: SignedBundle) {
    let header = bundle.header
    for (index, bytes) in bundle.operations.enumerated() {
      guard let operation = SwarmOperation.hiding(bytes, orOpening: escrows.count > 0) else {
        continue
      }
      if case .share(let share) = operation {
        escrows.take(share)
      } else if case .open(let answer) = operation {
        batch.released += escrows.drop(shown: answer, in: header.lane)
      } else if header.node != node,
        let held = HeldEscrow(bytes, at: bundle.stamp(ofOperation: index), by: header.node),
        hold(held)
      {
        batch.withheld.append(held.stored)
      }
    }
  }

  /// Has shares and recovered answers written whose time has come.
  mutating func openEscrows(at now: Moment) {
    for (sealed, operation) in escrows.due(at: now.instant) {
      let due = KeptAnswer(operation, about: sealed)
      kept.reserve([due])
      kept.show(due)
    }
  }
}
