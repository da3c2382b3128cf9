internal import AnswerCore
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import SwarmState

/// The conditions under which a window of the ledger ends, in Unix milliseconds.
private struct WindowEnd {
  /// The time that a block must exceed.
  let blockTime: UInt64
  /// The time that the watermark must exceed.
  let watermark: UInt64
}

/// The watermark: the latest time at which each of a quorum of validators has written a final
/// bundle (docs/decisions/0044-deadlines-wait-for-a-watermark.md).
///
/// A bundle depends on everything that its node held, and cuts are causally closed. A write that a
/// majority had synced before the watermark was held by one of those validators, and so is final.
extension Ledger {
  /// A watermark that delays nothing.
  private static let unbounded: UInt64 = 1 << 60

  /// The earliest block time at which a question, reward or consultation times out.
  package var nextDue: UInt64? {
    let step = pausableBlockTime.map { [$0] } ?? []
    return (firstWindowEnds.filter { $0.watermark < watermark }.map { $0.blockTime + 1 } + step)
      .min()
  }

  /// The earliest time that the watermark must pass before a pending window can end.
  package var awaitedWatermark: UInt64? {
    (firstWindowEnds.map(\.watermark) + [expiry.awaitedWatermark, termWatermark].compactMap(\.self))
      .filter { $0 >= watermark }.min()
  }

  /// The time before which windows without a grace period have ended.
  var deadlineCutoff: UInt64 { min(timestamp, watermark) }

  /// The cutoff for questions, which is compared with the end of their grace period. The first half
  /// of that period allows for clock skew; the second half lets ticks become final.
  var questionCutoff: UInt64 { min(timestamp, watermark + grace / 2) }

  private var grace: UInt64 { QuestionLifecycle.gracePeriod(under: protocolVersion) }

  private var firstWindowEnds: [WindowEnd] {
    var ends = [rewardsDue.first?.key.time, summary.panels.nextDeadline].compactMap { time in
      time.map { WindowEnd(blockTime: $0, watermark: $0) }
    }
    if let time = deadlines.first?.key.time {
      ends.append(WindowEnd(blockTime: time + grace, watermark: time + grace / 2))
    }
    return ends
  }

  /// Derives the watermark from the final lanes and those that the current block advances.
  /// O(lanes).
  mutating func updateWatermark(with newHeads: [LaneHead] = []) {
    watermark = Self.unbounded
    if usesWatermark, let set = validatorSets.entries.last?.value {
      // A jailed validator's lane may be frozen, and with three validators it keeps its seat.
      var times = set.members.map { validators[$0]?.status == .jailed ? Self.unbounded : 0 }
      for head in laneHeads + newHeads {
        guard let index = set.index(of: head.node) else { continue }
        times[index] = max(times[index], head.lastTime.milliseconds)
      }
      watermark = times.sorted(by: >)[set.quorum - 1]
    }
    summary.advance(to: questionCutoff)
  }
}
