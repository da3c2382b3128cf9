package import Primitives
internal import Records

/// A fault of a host or its disk.
package enum HardwareFault: Hashable, Sendable {
  /// The power fails, and unsynced writes are lost or torn. The node restarts after the duration.
  case powerLoss(TimeSpan)
  /// A bit flips: anywhere in the node's data, or in the newest write to a file whose path
  /// contains the text.
  case flip(newest: String?)
  /// No space is left for the duration.
  case fullDisk(TimeSpan)
  /// No sync ends for the duration.
  case hungDisk(TimeSpan)

  /// The files whose frames have parity, so that a flipped bit must cost nothing.
  package static let journals = ["control/log-", "log.tail", "votes-"]
}

/// A misbehaviour of a host of a signed swarm.
package enum Lie: String, CaseIterable, Sendable {
  case forge, replay, swap, omit, control, silent
}

/// The part of the language that only `simulate --full` runs.
extension Scenario {
  /// A feature that a statement of one word turns on.
  package enum Feature: String, CaseIterable, Sendable {
    case encrypted, backups, panels, queue, everything
  }

  /// The settings of a whole-node simulation.
  package struct Full: Sendable {
    package var features: [Feature] = []
    /// The default seed.
    package var seed: UInt64?
    /// The procedures of `drill operations` that run instead of clients and faults.
    package var procedures: [String] = []
    /// The most serial syncs of a lone write at `local`, `quorum` and `final`; empty if unchecked.
    package var syncsMax: [UInt64] = []
  }

  /// The nodes that lie at some time, ascending.
  package var liars: [Int] {
    Set(steps.compactMap { if case .lie(let node, _) = $0.fault { node } else { nil } }).sorted()
  }

  /// The statements that need the whole-node simulator.
  package var fullStatements: [String] {
    let fault = steps.first { if case .hardware = $0.fault { true } else { false } }?.fault
    return full.features.map(\.rawValue) + ["seed", "procedure"].filter(statements.contains)
      + (full.syncsMax.isEmpty ? [] : ["expect syncs"]) + (fault.map { [$0.label] } ?? [])
      + (liars.isEmpty ? [] : ["lie"])
  }

  /// Returns false for another kind of statement.
  mutating func readFullStatement(_ word: Substring, _ reader: inout WordReader)
    throws(ScenarioError) -> Bool
  {
    switch word {
    case "seed": full.seed = try reader.number("the seed", 0...UInt64.max)
    case "procedure": full.procedures.append(String(try reader.next("the procedure")))
    default:
      guard let feature = Feature(rawValue: String(word)) else { return false }
      full.features.append(feature)
    }
    return true
  }

  func readLie(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    let node = try reader.node(of: nodeCount)
    let name = try reader.next("a behaviour")
    guard let lie = Lie(rawValue: String(name)) else {
      throw reader.error(
        "unknown behaviour '\(name)'; use " + Lie.allCases.map(\.rawValue).joined(separator: ", "))
    }
    guard 3 * Set(liars + [node]).count < nodeCount, nodeCount <= SwarmGenesis.hostsMax else {
      throw reader.error(
        "'lie' needs 4 to \(SwarmGenesis.hostsMax) nodes, of which fewer than a third lie")
    }
    return .lie(node, lie)
  }

  func readHardwareFault(_ word: Substring, _ reader: inout WordReader) throws(ScenarioError)
    -> Fault
  {
    if word != "flip" { try reader.expect(word == "power" ? "loss" : "disk") }
    let nodes = reader.accept("all") ? Array(0..<nodeCount) : try reader.nodes(of: nodeCount)
    let fault: HardwareFault =
      switch word {
      case "power": .powerLoss(reader.isAtEnd ? Scenario.durationMax : try readDuration(&reader))
      case "full": .fullDisk(try readDuration(&reader))
      case "hung": .hungDisk(try readDuration(&reader))
      default: .flip(newest: reader.accept("newest") ? String(try reader.next("a file name")) : nil)
      }
    return .hardware(fault, nodes: nodes)
  }
}
