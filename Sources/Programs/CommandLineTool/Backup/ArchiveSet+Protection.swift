internal import Archives
internal import Configuration
internal import ControlCore
internal import Records
internal import SnapshotCore

/// The protection that archives record, which a restore keeps.
extension ArchiveSet {
  /// Returns the protections that the archived swarm had from its nodes.
  func recordedSecurity() throws -> NodeSecurity {
    var recorded = security ?? []
    guard let state = try control() else { return recorded }
    if let policy = state.accessPolicy, policy.isClosed { recorded.insert(.closedAccess) }
    if let swarm = try genesis().swarm.flatMap(state.swarm), swarm.settings.isEncrypted {
      recorded.insert(.encryptionAtRest)
    }
    return recorded
  }

  /// Returns the number of validators at the last height. It reads the whole chain, and executes
  /// nothing.
  func validatorCount() throws -> Int {
    var count = try genesis().validators.count
    try read { record in
      if case .manifest(let manifest) = record, let epoch = manifest.epochs.last {
        count = epoch.validators.count
      } else if case .handover(let handover) = record {
        count = handover.validators.count
      }
    }
    return count
  }
}

extension NodeSecurity {
  /// The names of the protections, for a message.
  var names: String {
    let all: [(protection: NodeSecurity, name: String)] = [
      (.tls, "TLS"), (.encryptionAtRest, "encryption at rest"), (.closedAccess, "closed access"),
    ]
    return all.filter { contains($0.protection) }.map(\.name).joined(separator: ", ")
  }
}
