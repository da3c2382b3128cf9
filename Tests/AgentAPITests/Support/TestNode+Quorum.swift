import Primitives
import Records
import ServiceKit

/// The other voters of a `TestNode`. By default it has none.
struct ScriptedMajority {
  var isSoleVoter = true
  var isReachable = true
  /// Delivers the writes that the node lacks, at the next round.
  var deliver: (() -> Void)?
  /// Whether the voters have announced those writes.
  var isKnownAhead = false
  var roundCount = 0
  var currentAsOf = Instant.origin
  var unexecuted: (includingPanels: [OperationID], otherwise: [OperationID]) = ([], [])
}

extension TestNode {
  var hasQuorum: Bool { host.majority.isReachable }
  var isLagging: Bool { host.majority.isKnownAhead }
  var durablePosition: SwarmPosition { SwarmPosition() }

  func isCurrent(since start: Instant) -> Bool {
    host.majority.isSoleVoter || host.majority.currentAsOf > start
  }

  func catchUp(since start: Instant, until deadline: Instant, completion: @escaping (Bool) -> Void)
  {
    host.majority.roundCount += 1
    later { [self] in
      host.majority.deliver.take()?()
      if hasQuorum { host.majority.currentAsOf = start + TimeSpan(nanoseconds: 1) }
      later { completion(self.hasQuorum) }
    }
  }

  func unexecutedOperations(includingPanels: Bool) -> [OperationID] {
    includingPanels ? host.majority.unexecuted.includingPanels : host.majority.unexecuted.otherwise
  }
}
