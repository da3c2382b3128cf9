internal import JSONText
package import ModelAgents
package import ProgramKit
internal import Synchronization

/// What people read of a panel at work: a line for each answer, and for each trouble its begin and
/// its end.
package final class AgentRunLog: Sendable {
  private struct Counts {
    var accepted = 0
    var failed = 0
    /// Agents that ended by themselves.
    var ended = 0
    /// Agents that reach no node.
    var cutOff = 0
    /// Models that cannot be asked, with the agent that found out: others may share one.
    var lost: [ChatModel.Source: String] = [:]
    /// Servers at which nobody is.
    var absent: Set<ChatAddress> = []
  }

  /// The words by which `panel up` knows that its members have started.
  static let greeting = "waiting for questions"

  private let console: Console
  private let counts = Mutex(Counts())

  /// Whether the agents wait for whatever is gone.
  private let isPatient: Bool

  /// Makes a report that nothing has happened yet for.
  package init(_ console: Console, isPatient: Bool) {
    self.console = console
    self.isPatient = isPatient
  }

  /// Says who is at work.
  func begin(_ names: [String]) {
    console.error("\(names.joined(separator: ", ")): \(Self.greeting); press Ctrl-C to stop")
  }

  /// Tells of what has happened to an agent.
  package func tell(_ event: ModelAgent.Event, of agent: ModelAgent.Settings) {
    if let text = describe(event, agent) { console.error(text) }
  }

  /// Tells of an agent that cannot go on.
  func end(_ name: String, _ error: any Error) {
    counts.withLock { $0.ended += 1 }
    console.error("\(name): stopped: \(error)")
  }

  /// Sums up; returns whether every question got an answer.
  package func conclude() -> Bool {
    let counts = counts.withLock { $0 }
    console.error(
      "\(counts.accepted) answers accepted, \(counts.failed) questions unanswered")
    return counts.failed == 0 && counts.ended == 0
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
    case .modelGone(let fault): return lost(agent, fault)
    case .modelRests(let milliseconds, let fault):
      return "\(name): backing off for \(milliseconds / 1_000) s: \(fault)"
    case .modelBack: return back(agent)
    // All agents have the same nodes: one line is enough.
    case .nodesGone(let reason):
      let isFirst = counts.withLock { counts in
        counts.cutOff += 1
        return counts.cutOff == 1
      }
      return isFirst ? "cannot fetch questions: \(reason); retrying" : nil
    case .nodesBack:
      let isLast = counts.withLock { counts in
        counts.cutOff -= 1
        return counts.cutOff == 0
      }
      return isLast ? "the nodes are reachable again" : nil
    }
  }
  /// A server at which nobody is has one line, however many models were asked there.
  private func lost(_ agent: ModelAgent.Settings, _ fault: ModelFault) -> String? {
    let source = agent.model.source
    let text = "\(source.address): \(fault)\(isPatient ? "; retrying" : "")"
    return counts.withLock { counts in
      if fault.consequence == .gone {
        return counts.absent.insert(source.address).inserted ? text : nil
      }
      counts.lost[source] = agent.name
      return "\(agent.name): \(text)"
    }
  }

  private func back(_ agent: ModelAgent.Settings) -> String? {
    let source = agent.model.source
    return counts.withLock { counts in
      let wasAbsent = counts.absent.remove(source.address) != nil
      if let name = counts.lost.removeValue(forKey: source) {
        return "\(name): the model is responding again"
      }
      return wasAbsent ? "\(source.address): the server is responding again" : nil
    }
  }
}
