internal import Telemetry
internal import NodeCore
internal import CoreKit
internal import Configuration
internal import ControlCore
internal import Platform
internal import Primitives
internal import SwarmRuntime

/// The writer of the copy of a swarm's control state in its directory. The copy is exact when the
/// swarm closes, and otherwise trails by an interval that grows with its size.
final class ControlCopy {
  private static let intervalMin = TimeSpan.seconds(2)
  private static let bytesPerMillisecond = 200

  private unowned let tenant: Tenant
  private var saved: (record: SwarmRecord, hint: [UInt64])?
  private var due: Instant? = .origin
  /// Held while writing, so that no earlier state overwrites the last.
  private let isClosed = Monitor(false)

  init(of tenant: Tenant) { self.tenant = tenant }

  /// A node that replays its Raft log would save older states.
  private var isCurrent: Bool {
    tenant.hosted.api != nil && tenant.node.withMachine { $0.control.hasBeenCurrent }
  }

  func update() {
    let node = tenant.node
    let state = tenant.fleet.controlState
    let record = tenant.record
    guard isCurrent, let due, node.moment.instant >= due,
      saved.map({ $0 != (record, state.changeHint(for: record)) }) ?? true
    else { return }
    saved = (record, state.changeHint(for: record))
    self.due = nil
    tenant.fleet.offload { [isClosed, directory = tenant.configuration.swarmDirectory] in
      try isClosed.update { isClosed in
        Result {
          isClosed ? 0 : try StoredControl.save(state.archived(for: record.number), in: directory)
        }
      }.get()
    } completion: { [self, logger = tenant.logger] result in
      do {
        self.due =
          node.moment.instant
          + max(
            Self.intervalMin, .milliseconds(UInt64(try result.get() / Self.bytesPerMillisecond)))
      } catch {
        logger.log(.warning, "cannot save the swarm's control state", ["reason": "\(error)"])
        saved = nil
        self.due = node.moment.instant + .seconds(30)
      }
    }
  }

  /// Returns the blocking function that saves the last state.
  func close() -> @Sendable () throws -> Void {
    let state = isCurrent ? tenant.fleet.controlState.lastState(of: tenant.record.genesis) : nil
    return { [isClosed, directory = tenant.configuration.swarmDirectory] in
      isClosed.update { $0 = true }
      if let state { try StoredControl.save(state, in: directory) }
    }
  }
}
