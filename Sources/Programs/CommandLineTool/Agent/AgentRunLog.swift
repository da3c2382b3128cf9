internal import JSONText
package import ModelAgents
internal import Platform
package import ProgramKit

/// The console log of running agents: one line per answer, and one each when an outage starts and
/// ends.
package final class AgentRunLog: Sendable {
  private struct Counts {
    var accepted = 0
    var failed = 0
    /// Agents that stopped with an error.
    var stopped = 0
    /// Agents that cannot reach any node.
    var disconnected = 0
    /// Unavailable models, each with the agent that detected it, since agents may share a model.
    var failingModels: [ChatModel.Source: String] = [:]
    var unreachableServers: Set<ChatAddress> = []
  }

  /// The message by which `panel up` detects that its members have started.
  static let readyMessage = "waiting for questions"

  private let console: Console
  private let counts = Lock(Counts())

  /// Whether agents keep retrying unavailable servers and models.
  private let retriesForever: Bool

  package init(_ console: Console, retriesForever: Bool) {
    self.console = console
    self.retriesForever = retriesForever
  }

  /// Logs the names of the running agents.
  func logStart(_ names: [String]) {
    console.error("\(names.joined(separator: ", ")): \(Self.readyMessage); press Ctrl-C to stop")
  }

  /// Logs an agent's event.
  package func log(_ event: ModelAgent.Event, of agent: ModelAgent.Settings) {
    if let text = describe(event, agent) { console.error(text) }
  }

  /// Logs that an agent stopped with an error.
  func logStop(_ name: String, _ error: any Error) {
    counts.withLock { $0.stopped += 1 }
    console.error("\(name): stopped: \(error)")
  }

  /// Logs the totals, and returns whether every question was answered.
  package func summarize() -> Bool {
    let counts = counts.withLock { $0 }
    console.error(
      "\(counts.accepted) answers accepted, \(counts.failed) questions unanswered")
    return counts.failed == 0 && counts.stopped == 0
  }

  private func describe(_ event: ModelAgent.Event, _ agent: ModelAgent.Settings) -> String? {
    let name = agent.name
    switch event {
    case .registered(let id): return "\(name): registered as agent \(id)"
    case .answered(let question, let answer):
      counts.withLock { $0.accepted += 1 }
      return "\(name): \(question): answered \(AgentList.cell(.string(answer.displayText)))"
    case .contributed(let question, let phase):
      counts.withLock { $0.accepted += 1 }
      return "\(name): \(question): finished \(phase)"
    case .memoryFailed(let reason): return "\(name): cannot use its memory: \(reason)"
    case .refused(let question, let reason): return "\(name): \(question): rejected: \(reason)"
    case .failed(let question, let fault):
      counts.withLock { $0.failed += 1 }
      return "\(name): \(question): no answer: \(fault)"
    case .modelUnavailable(let fault): return recordOutage(agent, fault)
    case .modelThrottled(let milliseconds, let fault):
      return "\(name): backing off for \(milliseconds / 1_000) s: \(fault)"
    case .modelRecovered: return recordRecovery(agent)
    // All agents have the same nodes: one line is enough.
    case .nodesUnreachable(let reason):
      let isFirst = counts.withLock { counts in
        counts.disconnected += 1
        return counts.disconnected == 1
      }
      return isFirst ? "cannot fetch questions: \(reason); retrying" : nil
    case .nodesRecovered:
      let isLast = counts.withLock { counts in
        counts.disconnected -= 1
        return counts.disconnected == 0
      }
      return isLast ? "the nodes are reachable again" : nil
    }
  }
  /// Returns the line to log. An unreachable server is logged once, however many models it serves.
  private func recordOutage(_ agent: ModelAgent.Settings, _ fault: ModelFault) -> String? {
    let source = agent.model.source
    let text = "\(source.address): \(fault)\(retriesForever ? "; retrying" : "")"
    return counts.withLock { counts in
      if fault.consequence == .unreachable {
        return counts.unreachableServers.insert(source.address).inserted ? text : nil
      }
      counts.failingModels[source] = agent.name
      return "\(agent.name): \(text)"
    }
  }

  private func recordRecovery(_ agent: ModelAgent.Settings) -> String? {
    let source = agent.model.source
    return counts.withLock { counts in
      let wasUnreachable = counts.unreachableServers.remove(source.address) != nil
      if let name = counts.failingModels.removeValue(forKey: source) {
        return "\(name): the model is responding again"
      }
      return wasUnreachable ? "\(source.address): the server is responding again" : nil
    }
  }
}
