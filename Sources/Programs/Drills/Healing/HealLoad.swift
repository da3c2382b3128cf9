internal import Configuration
internal import Platform
internal import ProgramKit
internal import Simulator

/// What keeps a cluster and its host busy while it is harmed: writes of every level through every
/// node, and threads that take the processors from all of them.
struct HealLoad {
  /// What the clients that write with `final` saw; client `i` writes through node `i` of as many as
  /// there are, counted round.
  let finals = Monitor(FinalityDrillBooks())
  /// What the others saw: at `local`, `quorum` and `ordered`.
  let others = ScenarioBooks()
  private let clients: FinalClients
  private let writers: [WorkerThread]
  private let busyThreads: BusyThreads

  /// Registers all clients while everything is well, and begins.
  init(_ plan: HealDrillPlan, _ stage: DrillStage) throws {
    var load = Scenario(name: "heal-storm")
    load.clients.count = plan.clients
    load.commands.count = plan.clients
    let scenarioClients = try ScenarioClients(load, stage, seed: 1, books: others)
    clients = try FinalClients(
      plan.clients * plan.nodes, stage.cluster.file.nodes.map(\.api), finals, areSettled: true)
    writers = scenarioClients.start()
    busyThreads = BusyThreads(plan.busyThreads)
  }

  /// How long after a moment a write was final through every node that was sent since then, in
  /// milliseconds; `nil` when that is still to come.
  func finalMilliseconds(after moment: Int, nodes: Int) -> Int? {
    var first = [Int?](repeating: nil, count: nodes)
    for write in finals.value.confirmed.reversed() {
      if write.atMilliseconds < moment { break }
      guard write.sentMilliseconds >= moment else { continue }
      first[write.client % nodes] = write.atMilliseconds - moment
    }
    let times = first.compactMap(\.self)
    return times.count == nodes ? times.max() : nil
  }

  /// Has all of it end.
  func end() {
    others.end()
    clients.end()
    for writer in writers { writer.join() }
    busyThreads.end()
  }
}
