internal import Configuration
internal import JSONText
internal import LaneStorage
internal import Platform
internal import ProgramKit
internal import ScenarioLanguage

/// The repair of a restarted node in whose files bits have flipped.
///
/// The node must repair itself. Its operator runs `recover` only where the manual requires that, or
/// for a file that no scrub reads, since running it anywhere else would hide a failed repair.
struct FlipRepair {
  /// The time in which the node must serve again.
  private static let timeoutMilliseconds = 60_000
  /// The time for which it must keep serving after a scrub has begun. A simulated scrub takes
  /// almost no time, and closes the swarm if it finds anything.
  private static let quietMilliseconds = 3_000
  /// The number of exits after which it counts as a node that does not start.
  private static let exitsMax = 3
  private static let lostKeysMessage = "the data keys are missing or corrupt"

  let node: Int
  /// The path of each flip.
  let files: [String]
  let injector: FaultInjector
  let context: DrillContext

  private var directory: String { injector.cluster.file.nodes[node].dir }

  /// Returns when the node runs with repaired data. Throws if it has failed to repair itself.
  func run() throws {
    let isServing = try awaitSelfRepair()
    let isScrubbed = files.allSatisfy {
      Files.name(of: $0).contains(".db") && !$0.contains("damaged")
    }
    if isServing, isScrubbed { return }
    try injector.kill(node)
    let isValid = try isServing && context.execute(["recover", directory]).isSuccess
    if !isValid { try recover() }
    try injector.start(node)
  }

  private func recover() throws {
    do { try context.command(["recover", directory, "--apply"]) } catch
      where "\(error)".contains(Self.lostKeysMessage)
    {
      // Both copies are hit, which costs the disk.
      try injector.wipe(node, Fault(.wipe, node: node))
    }
  }

  /// Returns true once the node serves after a scrub, or false if it needs its operator.
  private func awaitSelfRepair() throws -> Bool {
    let deadline = SystemClock.milliseconds + Self.timeoutMilliseconds
    var scrubbedAt: Int?
    var exitCount = 0
    while SystemClock.milliseconds < deadline {
      injector.applyLinkFaults()
      scrubbedAt = isReady ? scrubbedAt ?? beginScrub() : nil
      if let scrubbedAt, SystemClock.milliseconds - scrubbedAt >= Self.quietMilliseconds {
        return true
      }
      if try !injector.cluster.process(node + 1).isAlive {
        exitCount += 1
        guard exitCount < Self.exitsMax else {
          let failure = try injector.cluster.notReady(node + 1, "did not repair itself, and exited")
          guard needsOperator(after: failure) else { throw failure }
          return false
        }
        try injector.kill(node)
        try injector.start(node)
      }
      try context.signals.pause(milliseconds: 50)
    }
    throw try injector.cluster.notReady(node + 1, "did not repair itself")
  }

  private var isReady: Bool {
    // A node that is starting or repairing is polled again.
    (try? injector.target.operatorClient(node, injector.target.polling).get("/ready")) != nil
  }

  /// Requests a scrub, and returns the time if the node has accepted.
  private func beginScrub() -> Int? {
    // A node that has just begun a repair is asked again.
    let reply = try? AdminRequests.send(
      AdminRequests.line(["command": "scrub"]), toNodeIn: directory)
    return reply.map { _ in SystemClock.milliseconds }
  }

  /// Whether the manual says that the node refuses to start after these flips.
  private func needsOperator(after failure: NotReadyError) -> Bool {
    let hasLostSoleLog = injector.ids.count < 3 && files.contains { $0.contains("/control/") }
    return hasLostSoleLog || files.count > RepairLog.repairsMax
      || failure.description.contains(Self.lostKeysMessage)
  }
}
