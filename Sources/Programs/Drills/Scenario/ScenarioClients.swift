internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage

/// The clients of a scenario, with their credentials and shared log.
struct ScenarioClients: Sendable {
  let log: Monitor<ScenarioLog>
  let target: DrillTarget
  let scenario: Scenario
  let seed: UInt64
  /// The agent of each client that writes to lanes.
  private let writers: [DrillAgent]
  /// The agents that answer the scenario's questions, and the one that asks.
  let answerers: [DrillAgent]

  /// Registers agents and defines collections, before any fault is injected.
  init(_ scenario: Scenario, _ target: DrillTarget, seed: UInt64) throws {
    self.scenario = scenario
    self.target = target
    self.seed = seed
    let followers = Array(repeating: FollowerRecord(), count: scenario.subscribers)
    log = Monitor(ScenarioLog(emptied: target.joiners, followers: followers))
    let count =
      scenario.clients.count + (scenario.questions == nil ? 0 : PlannedQuestion.answerCount + 1)
    let admin = target.client(0, .faultTolerant)
    let agents = try (0..<count).map { try DrillAgent($0, by: admin, level: "quorum") }
    writers = Array(agents.prefix(scenario.clients.count))
    answerers = Array(agents.dropFirst(writers.count))
    guard let first = agents.first else { return }
    for (collection, policy) in LaneClient.collections {
      _ = try target.client(0, .faultTolerant, token: first.token).send(
        "PUT", "/v1/collections/\(collection)?consistency=quorum", ["policy": .string(policy)],
        key: APIClient.freshKey())
      // A node that knows the collections knows the agents too, which were written before.
      for node in target.founders {
        _ = try target.client(node, .faultTolerant).get("/v1/collections/\(collection)")
      }
    }
  }

  /// The timeout for a write to a lane.
  var timeoutMilliseconds: Int { Int(scenario.clients.timeout.nanoseconds / 1_000_000) }

  /// The retry policy for a write to a lane.
  var policy: RetryPolicy { ScenarioAgent.policy(nodeTimeoutMilliseconds: timeoutMilliseconds) }

  /// The mean time between two operations of a client of keys or locks.
  var commandIntervalNanoseconds: UInt64 {
    let commands = scenario.commands
    return 1_000_000_000 * UInt64(commands.count + commands.lockers) / commands.perSecond
  }

  /// Returns the path and query of a write to a lane.
  func path(_ path: String, at tier: WriteTier) -> String {
    "\(path)?consistency=\(tier.rawValue)&timeout=\(timeoutMilliseconds)"
  }

  /// Returns the agent of a client that writes to lanes, modulo their number.
  func writer(_ number: Int) -> DrillAgent { writers[number % writers.count] }

  /// Returns an agent that follows the failover rule. Consecutive numbers start at different nodes.
  func agent(_ number: Int, token: String, _ threads: ThreadGroup) -> ScenarioAgent {
    let founders = target.founders
    return ScenarioAgent(at: founders[number % founders.count], token: token, of: self, threads)
  }

  /// Starts threads that work until the group is cancelled. Each level has its own, so that one
  /// which is unavailable does not hold up the others.
  func start(in threads: ThreadGroup) {
    for number in 0..<scenario.commands.count {
      threads.start { CommandClient(number, of: self, threads).run() }
    }
    let firstWatcher = scenario.commands.count + scenario.commands.lockers
    for number in scenario.commands.count..<firstWatcher {
      threads.start { LockClient(number, of: self, threads).run() }
    }
    for number in firstWatcher..<firstWatcher + scenario.commands.watchers {
      threads.start { WatchClient(number, of: self, threads).run() }
    }
    for number in 0..<scenario.subscribers {
      threads.start { FollowerClient(number, of: self, threads).run() }
    }
    for tier in WriteTier.allCases where scenario.clients.millionths(of: tier) > 0 {
      for number in 0..<LaneClient.count(for: tier, of: self) {
        threads.start { LaneClient(number, tier, of: self, threads).run() }
      }
    }
  }
}
