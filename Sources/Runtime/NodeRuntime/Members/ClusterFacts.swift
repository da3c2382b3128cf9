internal import Configuration
internal import ControlCore
internal import NodeCore
internal import RaftCore
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmRuntime

/// A node's response to a request of the kind `inquire`: one byte.
struct ClusterFacts: OptionSet {
  /// The cluster has held an election, so an initial member may have voted.
  static let hasRun = ClusterFacts(rawValue: 1)
  /// Some member is encrypted at rest.
  static let isEncrypted = ClusterFacts(rawValue: 2)
  /// Some member serves its API over TLS.
  static let usesTLS = ClusterFacts(rawValue: 4)

  let rawValue: UInt8
}

extension ClusterFacts {
  /// Reads a response. For an empty one every fact holds, which is the safe assumption.
  init(_ response: [UInt8]) { self.init(rawValue: response.first ?? .max) }

  init(of node: NodeHost) {
    self = []
    let members = node.members.filter { $0.role != nil }
    let reports = node.memberDuties.reports
    if node.hasClusterRun { insert(.hasRun) }
    let isEncrypted = members.contains { reports[$0.node]?.hasMasterKey ?? false }
    if isEncrypted || node.configuration.masterKey != nil { insert(.isEncrypted) }
    if members.contains(where: { $0.apiAddress.hasPrefix("https://") }) { insert(.usesTLS) }
  }
}

extension NodeHost {
  fileprivate var hasClusterRun: Bool {
    // A log that starts with a snapshot is in term 1. Pre-votes keep a minority from raising it.
    let hasInitialSnapshot =
      configuration.genesis.base != nil || configuration.plannedRecipient != nil
    let firstTerm: UInt64 = hasInitialSnapshot ? 1 : 0
    // Only a node that has joined, or has lost its log, has another incarnation.
    return withMachine { $0.control.member.incarnation != 0 || $0.control.raft.term > firstTerm }
  }
}
