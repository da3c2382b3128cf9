internal import Configuration
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage
internal import VirtualOS

/// The lasting effects of a scenario, which explain health conditions after its faults have ended.
/// Any other condition must clear by itself.
struct ConditionCauses {
  /// The difference between clocks that nodes must tolerate.
  private static let clockSpreadMillisecondsMax: Int64 = 250

  private let scenario: Scenario
  private let injector: FaultInjector
  /// The members' machines; empty unless they are simulated.
  private let machines: [VirtualMachine]

  init(_ scenario: Scenario, _ injector: FaultInjector, members: [Int], _ context: DrillContext) {
    self.scenario = scenario
    self.injector = injector
    machines = members.compactMap { context.kernel?.machine(injector.cluster.file.nodes[$0].dir) }
  }

  /// Returns whether a node may keep the condition of this name.
  func explain(_ condition: String, at node: Int) -> Bool {
    switch condition {
    // `network` and `distance` are injected as link faults, and never healed.
    case "network-disturbed": !injector.links.links(of: node).isEmpty
    case "clock-wrong": areClocksApart || injector.hasClusterTimeMoved
    case "clock-awaited": areClocksApart
    case "old-members": hasOutdatedMember
    // A `local` write may have been only on the disk that was lost.
    case "data-lost": injector.dataLosses[node] != nil
    case "memories-lost": !injector.dataLosses.isEmpty
    // Honest hosts keep a signed swarm that a liar has terminated.
    case "swarms-orphaned": !scenario.liars.isEmpty
    // These describe a real host, whatever the scenario does.
    case "disk-low", "few-connections": machines.isEmpty
    // open set: the names of health conditions
    default: false
    }
  }

  private var areClocksApart: Bool {
    let offsets = machines.map(\.clockOffsetMilliseconds)
    guard let earliest = offsets.min(), let latest = offsets.max() else { return false }
    return latest - earliest > Self.clockSpreadMillisecondsMax
  }

  private var hasOutdatedMember: Bool {
    machines.contains { $0.environment[SimulatedHosts.versionVariable] != nil }
  }
}
