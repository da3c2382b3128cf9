internal import Journal
internal import SwarmRuntime
internal import Configuration
internal import ControlStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records

/// A repair that makes a stopped node the only Raft voter after a majority of the voters is
/// permanently lost.
struct SoleVoterRepair {
  private let configuration: NodeConfiguration
  private let logDirectory: String
  private let report: ControlStorageReport

  /// Inspects the node's Raft log.
  init(_ directory: String) throws {
    configuration = try NodeConfiguration(loading: directory)
    logDirectory = Files.resolve(ControlLogCheck.name, in: configuration.dataDirectory)
    guard Files.isDirectory(logDirectory) else {
      throw ConfigurationError(source: directory, reason: "the node has no Raft log yet")
    }
    report = try ControlStorage.inspect(logDirectory)
    if let corruption = report.corruptions.first, report.entries == nil, report.snapshot == nil {
      throw ConfigurationError(
        source: logDirectory, reason: "\(corruption): choose a node with a valid Raft log")
    }
  }

  /// The other voters according to the log.
  private var otherVoters: [NodeID] {
    guard let membership = report.configuration else {
      return configuration.genesis.voters.map(\.node).filter { $0 != configuration.node }.sorted()
    }
    return membership.members.filter { membership.isVoter($0.id) && $0.node != configuration.node }
      .map(\.node).sorted()
  }

  /// Prints the planned repair and its consequences.
  func explain(to console: Console) {
    console.line(console.colored(logDirectory, .bold))
    let last = max(report.entries?.upperBound ?? 0, report.snapshot?.index ?? 0)
    console.line("  entries up to \(last) of term \(report.hardState.term)")
    if let corruption = report.corruptions.first {
      console.line(
        console.colored("  later entries are lost, so prefer another node: \(corruption)", .red))
    }
    let names = otherVoters.map(\.key.short)
    console.line("  other voters: \(names.isEmpty ? "none" : names.joined(separator: ", "))")
    console.line("  repair: make this node the only voter, keeping its whole log")
    console.line(
      "  loses: the keys, leases, locks, roles and settings that the others committed without it")
  }

  /// Applies the repair; the node must be stopped.
  func apply() throws {
    // Running voters could keep or regain a majority of their own, which never follows this node.
    if let address = configuration.runningMember() {
      throw WorkFailure(
        "a node of this cluster is running at \(address); stop every node, and repeat the command")
    }
    if let corruption = report.corruptions.first,
      try ControlRepair(node: configuration.directory, data: configuration.dataDirectory).truncate()
        == nil
    {
      throw ConfigurationError(
        source: logDirectory, reason: "\(corruption): choose a node with a valid Raft log")
    }
    let opened = try ControlStorage.open(
      directory: logDirectory, newRaftIncarnation: 0, onDurable: { _ in }, onFailure: { _ in })
    let step = try SoleVoter.step(
      for: configuration.node, founders: configuration.genesis.voters.map(\.node),
      initialVersion: configuration.genesis.controlProtocolVersion, replacing: opened.recovery)
    guard opened.storage.submit(step) == .accepted else {
      throw ConfigurationError(source: logDirectory, reason: "cannot write to the Raft log")
    }
    try opened.storage.close()
  }
}
