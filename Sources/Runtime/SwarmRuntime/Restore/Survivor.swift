package import Configuration
package import ControlCore
internal import Encryption
internal import Platform
package import Records

/// One node's copy of a swarm, as a source of a recovery.
package struct Survivor {
  /// The directory's relation to its node's Raft log.
  package enum State: String {
    case hosted, orphaned
    case trashed = "in the trash"
    /// The node has not moved it to the trash yet.
    case terminated
  }

  package let configuration: NodeConfiguration
  package let state: State
  package let isNodeRunning: Bool
  /// The node's control state, and the term of its last entry; `nil` if the Raft log is unusable.
  package let log: (state: ControlState, term: UInt64)?

  package var name: String { genesis?.name ?? Genesis.swarmName }
  /// The swarm's genesis; `nil` for `main`.
  package var genesis: SwarmGenesis? { configuration.genesis.swarm }
  package var directory: String { configuration.swarmDirectory }
  /// Whether the node may still write to it.
  package var isLive: Bool { isNodeRunning && (state == .hosted || state == .terminated) }

  /// Lists the swarms of which a node has data.
  package static func all(of node: NodeConfiguration, isRunning: Bool) throws -> [Survivor] {
    // Each swarm's directory has a copy of its state, and `Survivors` reports if all are lost.
    let log = try? StoredControl.state(of: node)
    let main = Survivor(configuration: node, state: .hosted, isNodeRunning: isRunning, log: log)
    var survivors = SwarmPaths(data: main.directory).isFresh ? [] : [main]
    // The trash is listed last, since a running node may move a directory there at any moment.
    for parent in [node.swarmsDirectory, node.trashDirectory] {
      for entry in Files.namesIfReadable(in: parent) {
        let directory = "\(parent)/\(entry)"
        guard let swarm = try genesis(in: directory), !SwarmPaths(data: directory).isFresh else {
          continue
        }
        let state: State =
          if parent == node.trashDirectory {
            .trashed
          } else if log?.state.swarm(swarm)?.host(node.node) != nil {
            .hosted
          } else if !swarm.isSigned, let log,
            log.state.hasReleased(swarm, from: node.node, since: 0)
          {
            .terminated
          } else { .orphaned }
        survivors.append(
          Survivor(
            configuration: node.hosting(swarm).located(in: directory), state: state,
            isNodeRunning: isRunning, log: log))
      }
    }
    return survivors
  }

  /// Returns the genesis in a swarm's directory; `nil` if there is none, or no longer.
  private static func genesis(in directory: String) throws -> SwarmGenesis? {
    let path = "\(directory)/\(Genesis.fileName)"
    do {
      return try Genesis(contentsOf: path).swarm
    } catch {
      if Files.exists(path) { throw error }
      return nil
    }
  }

  /// Returns a view of the files that is safe to read. Even a reader of SQLite creates and changes
  /// files beside the database, so a closed directory is copied to `scratch`.
  func readable(in scratch: String) throws -> NodeConfiguration {
    if isLive { return configuration }
    try Files.makeDirectory(scratch, mode: 0o700)
    for name in try Files.names(in: directory)
    where [Genesis.swarmName, "finality"].contains(name)
      || !Files.isDirectory("\(directory)/\(name)")
    {
      try Self.copy("\(directory)/\(name)", to: "\(scratch)/\(name)")
    }
    return configuration.located(in: scratch)
  }

  private static func copy(_ path: String, to target: String) throws {
    if Files.isDirectory(path) {
      try Files.makeDirectory(target, mode: 0o700)
      for name in try Files.names(in: path) where !name.hasSuffix("-shm") {
        try copy("\(path)/\(name)", to: "\(target)/\(name)")
      }
    } else if try Files.status(of: path).isRegular {
      try Files.copyTree(path, to: target)
    }
  }
}
