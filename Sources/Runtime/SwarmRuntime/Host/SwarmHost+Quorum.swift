internal import GossipCore
internal import NodeCore
package import Primitives
package import Records
internal import ServiceKit
internal import SwarmBackend

/// The means by which requests catch up with a majority of the voters.
extension SwarmHost {
  package func isCurrent(since start: Instant) -> Bool { barrier.isCurrent(since: start) }

  package func catchUp(
    since start: Instant, until deadline: Instant, completion: @escaping (Bool) -> Void
  ) {
    barrier.catchUp(since: start, until: deadline, completion: completion)
  }

  package var isLagging: Bool { withMachine { !$0.gossip.frontierAhead.entries.isEmpty } }

  /// The durable heads, but for those of faulty lanes, which a peer may never accept.
  package var durablePosition: SwarmPosition {
    withMachine { machine in
      var position = SwarmPosition()
      for (lane, head) in durableHeads.entries where machine.gossip.fault(of: lane) == nil {
        position.advance(lane, to: head.number)
      }
      return position
    }
  }

  package func unexecutedOperations(includingPanels: Bool) -> [OperationID] {
    let operations = unexecuted.operations(includingPanels: includingPanels, at: now) { lane in
      withMachine { $0.executed(lane) }
    }
    return operations.isEmpty || servedLevels.contains(.final) ? operations : []
  }
}
