internal import Platform
internal import ProgramKit

/// Closed-loop clients that ask questions at `final`.
struct FinalWriters: Sendable {
  /// The timeout of one attempt: short, since none succeeds while too many nodes are down.
  private static let attemptMilliseconds = 500

  let ledger = Monitor(WriteLedger())
  let threads = ThreadGroup()

  /// Registers an agent for each client and starts writing. A pinned client uses only the node
  /// selected by its number; others rotate through the nodes.
  init(_ count: Int, _ endpoints: [String], arePinned: Bool = false) throws {
    let agents = try (0..<count).map { try DrillAgent($0, at: endpoints, level: "final") }
    for (number, agent) in agents.enumerated() {
      threads.start { [ledger, threads] in
        let client = DrillClient(
          number, as: agent,
          endpoints: arePinned ? [endpoints[number % endpoints.count]] : endpoints,
          level: "final", attemptMilliseconds: Self.attemptMilliseconds, ledger, threads)
        for question in stride(from: number, to: .max, by: count) {
          guard !threads.isCancelled else { return }
          client.ask(question)
        }
      }
    }
  }

  /// Stops the clients, and adds the number of their writes to a verdict.
  func finish(_ verdict: inout DrillVerdict) {
    threads.stop()
    verdict.add("confirmed", .number(ledger.value.acknowledged.count), "acknowledged as final")
  }

  /// Waits until every node has executed everything, reads back every write, stops the nodes, and
  /// checks their files.
  func verify(
    _ verdict: inout DrillVerdict, _ cluster: LocalCluster, _ context: DrillContext, timeout: Int
  ) throws {
    context.console.error("the clients are done; waiting until every node has executed everything")
    let writes = ledger.value
    let views =
      FinalitySettlement.wait(cluster.endpoints, timeoutMilliseconds: timeout)?.views ?? []
    let missing = try DrillCheck(endpoints: cluster.endpoints).missing(questions: writes.ids)
    for (node, count) in zip(1..., missing) where count > 0 {
      verdict.failures.append(
        "node \(node) is missing \(count) writes that were acknowledged as final")
    }
    verdict.require(
      !views.isEmpty, else: "the nodes did not execute the same blocks to the same root")
    verdict.require(
      !views.contains(where: \.isHalted), else: "a node halted after detecting a contradiction")
    verdict.require(
      noneAbandoned: writes.abandonedCount, noneUnexpected: Array(writes.unexpected.prefix(5)))
    verdict.add("lost", .faults(missing.reduce(0, +)), "lost")
    verdict.add(
      "executedHeight", .number(views.first?.executedHeight, none: "differs"),
      "height on every node")
    verdict.add("executedRoot", .text(views.first?.rootText, none: "differs"), "root on every node")
    try verdict.addShutdown(of: cluster)
  }
}
