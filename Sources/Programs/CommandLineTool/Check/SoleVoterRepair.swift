internal import Journal
internal import SwarmRuntime
internal import Configuration
internal import ControlStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records

/// Gives a stopped node the only vote in the control log, when a majority of the voters is gone for
/// good.
struct SoleVoterRepair {
  private let configuration: NodeConfiguration
  private let place: String
  private let report: ControlStorageReport

  /// Looks at the node's control log.
  init(_ directory: String) throws {
    configuration = try NodeConfiguration(loading: directory)
    place = Files.resolve(ControlLogCheck.name, in: configuration.dataDirectory)
    guard Files.isDirectory(place) else {
      throw ConfigurationError(source: directory, reason: "the node has no Raft log yet")
    }
    report = try ControlStorage.inspect(place)
    if let damage = report.corruptions.first, report.entries == nil, report.snapshot == nil {
      throw ConfigurationError(
        source: place, reason: "\(damage): choose a node with a valid Raft log")
    }
  }

  /// The nodes that vote as the log has it, but for this one.
  private var others: [NodeID] {
    guard let known = report.configuration else {
      return configuration.genesis.voters.map(\.node).filter { $0 != configuration.node }.sorted()
    }
    return known.members.filter { known.isVoter($0.id) && $0.node != configuration.node }
      .map(\.node).sorted()
  }

  /// Says what would be done, and what it costs.
  func explain(to console: Console) {
    console.line(console.colored(place, .bold))
    let last = max(report.entries?.upperBound ?? 0, report.snapshot?.index ?? 0)
    console.line("  entries up to \(last) of term \(report.hardState.term)")
    if let damage = report.corruptions.first {
      console.line(
        console.colored("  later entries are lost, so prefer another node: \(damage)", .red))
    }
    let names = others.map(\.key.short)
    console.line("  other voters: \(names.isEmpty ? "none" : names.joined(separator: ", "))")
    console.line("  repair: make this node the only voter, keeping its whole log")
    let warning = """
      WARNING: do this only if a majority of the voters is permanently lost, and on one node only.
      Keys, leases, locks, roles and settings that the others committed without this node are lost.
      Stop every other node first. Once this node is running, start them one at a time: each
      replaces its control plane state with this node's and becomes a voter again automatically.
      If a majority of the former voters starts together, it continues without this node and
      never follows it. Questions and answers are not affected.
      """
    for line in warning.split(separator: "\n") { console.line(console.colored("  \(line)", .red)) }
  }

  /// Does it; the node must not run.
  func apply() throws {
    if let damage = report.corruptions.first,
      try ControlRepair(node: configuration.directory, data: configuration.dataDirectory).truncate()
        == nil
    {
      throw ConfigurationError(
        source: place, reason: "\(damage): choose a node with a valid Raft log")
    }
    let opened = try ControlStorage.open(
      directory: place, newRaftIncarnation: 0, onDurable: { _ in }, onFailure: { _ in })
    let step = try SoleVoter.step(
      for: configuration.node, founders: configuration.genesis.voters.map(\.node),
      replacing: opened.recovery)
    guard opened.storage.submit(step) == .accepted else {
      throw ConfigurationError(source: place, reason: "cannot write to the Raft log")
    }
    try opened.storage.close()
  }
}
