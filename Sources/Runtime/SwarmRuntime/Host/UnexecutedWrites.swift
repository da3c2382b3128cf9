internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// The latest operations that take effect only when the ledger executes them. Another node may have
/// acknowledged one as final, so a read that has caught up with the lanes waits for them too.
struct UnexecutedWrites {
  /// The time for which reads wait for an operation. They must not depend on finality.
  private static let lifetime = TimeSpan.seconds(2)

  private struct Entry {
    let operation: OperationID
    let expiry: Instant
  }

  private var ofQuestions = SortedMap<LaneID, Entry>()
  /// Kept apart, since a panel's members write all the time.
  private var ofPanels = SortedMap<LaneID, Entry>()
  private var latestExpiry = Instant.origin

  /// Records the operations of a bundle that has just been applied.
  mutating func record(_ bundle: PreparedBundle, at now: Instant) {
    for prepared in bundle.operations {
      switch prepared.operation {
      case .panel?: ofPanels[prepared.stamp.lane] = entry(of: prepared, at: now)
      case .resolve(let resolution)? where resolution.correction == nil: break
      case .resolve?, .close?, .revoke?, .retention(.erase)?, .retention(.eraseLostAgent)?:
        ofQuestions[prepared.stamp.lane] = entry(of: prepared, at: now)
      default: break
      }
    }
  }

  /// Returns the last operation of each lane that is recent and not executed.
  func operations(includingPanels: Bool, at now: Instant, executed: (LaneID) -> UInt64)
    -> [OperationID]
  {
    guard now < latestExpiry else { return [] }
    return (ofQuestions.entries + (includingPanels ? ofPanels.entries : [])).filter { lane, entry in
      now < entry.expiry && entry.operation.bundle.number > executed(lane)
    }.map(\.value.operation)
  }

  private mutating func entry(of prepared: PreparedOperation, at now: Instant) -> Entry {
    latestExpiry = now + Self.lifetime
    let stamp = prepared.stamp
    let bundle = LanePosition(lane: stamp.lane, number: stamp.number)
    return Entry(operation: OperationID(bundle: bundle, index: stamp.index), expiry: latestExpiry)
  }
}
