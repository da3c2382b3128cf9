internal import CoreKit
internal import NodeCore
internal import ServiceKit
internal import SwarmRuntime

/// The troubles of a node that does not have everything yet. Each is present until the node has
/// checked, so that their absence means that it is safe to take down the next node.
extension NodeHost {
  /// Troubles that every start goes through.
  static let routineTroubles: [Trouble] = [.catchingUp, .memoriesBehind, .swarmsBehind]

  /// `others` are the cluster's troubles, of which some explain why the node cannot catch up.
  func readinessTroubles(besides others: [Finding]) -> [Finding] {
    var catchUp = watch.catchUp
    let now = moment.instant
    let lag = ask { catchUp.look(at: $0, now: now) }
    watch.catchUp = catchUp
    let isExplained = watch.book.present.contains { told in
      [.noQuorum, .noLeader, .alone].contains(told.trouble)
        && others.contains { $0.trouble == told.trouble }
    }
    var found: [Finding] = []
    if let lag, !isExplained { found.append((.catchingUp, NodeHost.reason(for: lag))) }
    let behind = fleet.swarmsBehind
    if !behind.isEmpty {
      found.append(
        (.swarmsBehind, "these swarms have not caught up here: \(behind.joined(separator: ", "))"))
    }
    return found + main.memoryTroubles
  }

  static func reason(for lag: CatchUpWatch.Lag) -> String {
    switch lag {
    case .raftLog: "this node has not applied all that the Raft leader has committed"
    case .peers(let heard, let needed):
      "\(heard) other voters have reported their lanes, and \(needed) are required to cover "
        + "every quorum write"
    case .lanes: "this node is fetching and applying bundles from its peers"
    case .raftRole: "this node does not have its role in the Raft configuration yet"
    }
  }

}
