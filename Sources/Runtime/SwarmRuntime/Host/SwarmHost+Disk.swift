internal import BFTCore
internal import NodeCore
internal import LaneStorage
internal import Platform
package import Primitives
internal import Records
internal import ServiceKit

/// The health conditions of a swarm's disk: stalls, and lost data not yet recovered from peers.
extension SwarmHost {
  package var diskStall: TimeSpan? { TimeSpan(nanoseconds: setup.volume.stallNanoseconds) }

  var diskConditions: [ConditionFinding] {
    var findings: [ConditionFinding] = []
    if let stall = diskStall, stall >= DiskDeadline.stallMax {
      findings.append(
        (
          .diskStalled,
          "a file operation has been outstanding for \(stall.nanoseconds / 1_000_000_000) s"
        ))
    }
    return findings
  }

  /// Descriptions of the acknowledged writes that are missing.
  package var missingWrites: [String] {
    losses.compactMap { loss in
      switch loss {
      case .permanent(let text): return text
      case .blocks(let end):
        // While finality advances, the blocks are arriving from peers.
        guard isOpen, let last = machine.finality?.engine.finalized.height, last < end,
          finalityBlocker != nil
        else { return nil }
        return "blocks \(last + 1) to \(end) of \(setup.name)"
      case .bundles(let end):
        if let rescue, rescue.isAdvancing(at: now) { return nil }
        let last = durableHeads[end.lane]?.number ?? 0
        return last < end.number
          ? "bundles \(last + 1) to \(end.number) of lane \(end.lane.digest.short) in \(setup.name)"
          : nil
      }
    }
  }

  /// Clears the condition `data-lost`, and returns the function that makes that durable.
  package func acknowledgeLosses() -> @Sendable () throws -> Void {
    losses = []
    return { [log = LossLog(in: setup.paths.root)] in try log.clear() }
  }
}
