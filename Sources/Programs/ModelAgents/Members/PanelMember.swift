internal import JSONText
internal import Platform
internal import ProgramKit

/// A model agent that serves only one panel, a group of agents that clients query like one LLM.
///
/// One thread long-polls the nodes for tasks, and `concurrency` threads perform them. The ledger
/// records the remaining work, so a restart repeats only requests whose replies it lost.
package final class PanelMember: RunnableAgent {
  /// A consultation step that is pending for this member.
  struct Job: Sendable {
    let consultation: String
    let step: Int64
    /// The step's deadline, in `SystemClock.milliseconds`.
    let deadline: Int
    /// The index of the node that listed the task.
    let node: Int

    var path: String { "/v1/consultations/\(consultation)/steps/\(step)" }
  }

  /// The duration of one long poll. It bounds the time spent on a partitioned node.
  private static let pollMilliseconds = 5_000
  /// The time after its deadline for which a lagging node may still list a finished task.
  private static let retentionMilliseconds = 600_000

  private let settings: ModelAgent.Settings
  private let panel: String
  private let report: @Sendable (ModelAgent.Event) -> Void
  private let queue = Monitor((jobs: [Job](), isClosed: false))
  private let isStopped = Monitor(false)

  package init(
    _ settings: ModelAgent.Settings, of panel: String,
    report: @escaping @Sendable (ModelAgent.Event) -> Void
  ) {
    (self.settings, self.panel, self.report) = (settings, panel, report)
  }

  package func stop() {
    isStopped.update { $0 = true }
    queue.update { $0 = ([], true) }
  }

  package func run(isOnce: Bool) throws {
    let threads = (0..<settings.concurrency).map { _ in WorkerThread { [self] in work() } }
    defer {
      queue.update { $0.isClosed = true }
      for thread in threads { thread.join() }
    }
    do { try poll(isOnce: isOnce) } catch is Interruption { return }
  }

  private func work() {
    let worker = TaskWorker(settings, isStopped, report)
    while let job = queue.wait({
      $0.jobs.isEmpty ? ($0.isClosed ? [] : nil) : [$0.jobs.removeFirst()]
    }).first {
      worker.perform(job)
    }
  }

  private func poll(isOnce: Bool) throws {
    let questionClient = QuestionClient(settings.nodes) { [isStopped] in isStopped.value }
    let client = settings.nodes.client(timeoutMilliseconds: Self.pollMilliseconds + 3_000) {
      [isStopped] in isStopped.value
    }
    var memory = AgentMemory(settings.memory, client)
    var (knownJobs, cursor) = ([String: Int](), Int64(0))
    var (registration, isDisconnected) = (settings.registration, false)
    repeat {
      do {
        if let (id, isNew) = try registration.map(questionClient.register), isNew {
          report(.registered(id: id))
        }
        registration = nil
        let wait = isOnce || isDisconnected ? 0 : Self.pollMilliseconds
        let list = try client.get(
          "/v1/panels/\(panel)/tasks?after=\(cursor)&waitMilliseconds=\(wait)")
        if isDisconnected { report(.nodesRecovered) }
        (cursor, isDisconnected) = (list["cursor"]?.integer ?? 0, false)
        if !enqueue(list, from: client.preferredIndex, &knownJobs) { client.failOver() }
        memory.learn(from: panel, report)
      } catch {
        let isUnknown = (error as? APIRefusal)?.status == 401
        if isOnce || error is Interruption || isUnknown && settings.registration == nil {
          throw error
        }

        if !isDisconnected { report(.nodesUnreachable("\(error)")) }
        // A restored cluster may be behind the cursor.
        (cursor, isDisconnected) = (0, true)
        client.failOver()
        _ = isStopped.pause(milliseconds: min(settings.pollMilliseconds, 250))
      }
    } while !isOnce
  }

  /// Queues the tasks not seen before, and returns whether there were any.
  private func enqueue(_ list: JSONValue, from node: Int, _ knownJobs: inout [String: Int]) -> Bool
  {
    let now = SystemClock.milliseconds
    let listedJobs = (list["tasks"]?.array ?? []).map { task in
      Job(
        consultation: APIClient.escaped(task["consultation"]?.string ?? ""),
        step: task["step"]?.integer ?? 0,
        deadline: now + Int(min(max(task["remainingMilliseconds"]?.integer ?? 0, 0), 1 << 32)),
        node: node)
    }
    let newJobs = listedJobs.filter { knownJobs.updateValue($0.deadline, forKey: $0.path) == nil }
    if newJobs.isEmpty || knownJobs.count % 1_024 < newJobs.count {
      knownJobs = knownJobs.filter { now < $0.value + Self.retentionMilliseconds }
    }
    queue.update { queue in
      // Later steps come first, since their consultations have already spent model calls.
      queue.jobs = (queue.jobs.filter { $0.deadline > now } + newJobs).sorted { $0.step > $1.step }
    }
    return !newJobs.isEmpty
  }
}

extension Monitor<Bool> {
  /// Waits for a time; returns `false` as soon as the flag is set.
  func pause(milliseconds: Int) -> Bool {
    wait(nanoseconds: UInt64(milliseconds) * 1_000_000) { $0 ? true : nil } == nil
  }
}
