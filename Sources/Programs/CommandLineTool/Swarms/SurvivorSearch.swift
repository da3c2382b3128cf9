internal import Primitives
internal import Configuration
internal import ControlCore
internal import JSONText
internal import Platform
internal import ProgramKit
internal import Records
internal import SwarmRuntime

/// The copies of swarms in the directories that `swarm recover` is given.
struct SurvivorSearch {
  /// One entry per chain.
  private let swarms: [Survivors]

  /// Searches the directories of local clusters, of nodes, and of single swarms in a node's data.
  init(_ paths: [String]) throws {
    var copies = [Survivor]()
    var backoff = Backoff(milliseconds: 10_000)
    // A swarm that has just been terminated is about to move to the trash.
    repeat {
      copies = try paths.flatMap { try Self.copies(in: Files.absolute($0)) }
    } while copies.contains(where: { $0.isLive && $0.state == .terminated }) && backoff.wait()
    var distinct: [Survivor] = []
    for copy in copies
    where !distinct.contains(where: { Files.areSame($0.directory, copy.directory) }) {
      distinct.append(copy)
    }
    swarms = Dictionary(grouping: distinct, by: \.configuration.genesis.chain).values.map(
      Survivors.init
    ).sorted { $0.copies[0].directory < $1.copies[0].directory }
  }

  private static func copies(in path: String) throws -> [Survivor] {
    if LocalCluster.exists(in: path) {
      return try ClusterFile(in: path).nodes.map(\.dir).filter(Files.exists).flatMap(copies)
    }
    var node = path
    while !Files.exists(Files.resolve(NodeSettings.fileName, in: node)) {
      guard node != "/", Files.isDirectory(path) else {
        throw ConfigurationError(
          source: path, reason: "not in a node's directory, whose keys a recovery needs")
      }
      node = Files.parent(of: node)
    }
    return try Survivor.all(
      of: NodeConfiguration(loading: node), isRunning: AdminRequests.isRunning(node)
    ).filter { node == path || "\($0.directory)/".hasPrefix("\(path)/") }
  }

  /// Returns the swarm with a name, or its latest restored form. With `isRerun`, one that is still
  /// live is taken for the result of an interrupted run, and its source is returned.
  func swarm(named name: String, isRerun: Bool, _ console: Console) throws -> Survivors {
    var matches = swarms.filter { $0.name == name }
    if isRerun {
      let chains = matches.map(\.genesis.chain)
      matches.removeAll { swarm in
        guard let base = swarm.genesis.chainBase else { return false }
        return swarm.copies.contains(where: \.isLive) && chains.contains(base.chain)
      }
    }
    // A generation is superseded only if the next has all its writes: a survivor may turn up late.
    let latest = try matches.filter { swarm in
      try !matches.contains { next in
        guard next.genesis.chainBase?.chain == swarm.genesis.chain else { return false }
        let scratch = try TemporaryDirectory.make("swarmoracle-recover")
        defer { TemporaryDirectory.remove(scratch, console) }
        return try next.cover(swarm, scratch: scratch)
      }
    }
    guard let first = latest.first else {
      let names = Set(swarms.map(\.name)).sorted().joined(separator: ", ")
      throw WorkFailure(
        "the directories hold no data of \(name)" + (names.isEmpty ? "" : ", only of \(names)"))
    }
    guard latest.count == 1 else {
      throw WorkFailure(
        "\(latest.count) swarms with different writes were called \(name); "
          + "pass the directories of one:"
          + latest.map {
            "\n " + $0.copies.map { " --from \(ShellText.quoted($0.directory))" }.joined()
          }.joined())
    }
    return first
  }

  /// Returns the other swarms of a cluster: those in its control state, and orphans.
  func swarms(besides main: Survivors) -> (found: [Survivors], missing: [String]) {
    let state = main.control ?? ControlState()
    var found = swarms.filter { $0.genesis.swarm.flatMap(state.swarm) != nil }
    var missing = state.swarms.map(\.name).filter { !found.map(\.name).contains($0) }
    let orphans = swarms.filter { swarm in
      guard let genesis = swarm.genesis.swarm else { return false }
      return genesis.cluster == main.genesis.cluster && state.swarm(genesis) == nil
        && !state.tombstones.contains(genesis.id)
        && swarm.copies.contains { $0.state == .orphaned || $0.state == .hosted }
    }
    for swarm in orphans {
      let isRecovered = (found + orphans).contains {
        $0.name == swarm.name && $0.genesis.chainBase?.chain == swarm.genesis.chain
      }
      guard let genesis = swarm.genesis.swarm, !isRecovered else { continue }
      if found.contains(where: { $0.name == swarm.name }) {
        missing.append(genesis.directoryName)
      } else {
        found.append(swarm)
      }
    }
    return (found, missing)
  }
}

extension Survivors {
  /// A directory or address at which the original still runs.
  var runningAt: String? {
    if let copy = copies.first(where: \.isLive) { return copy.directory }
    guard genesis.swarm == nil else { return nil }
    return copies[0].configuration.runningMember()
  }
}
