internal import Platform

/// The source of an agent's work, which waits at the nodes on a thread of its own.
///
/// It fetches only as many items as its consumer has room for, and delivers each once. An item that
/// the consumer never finishes is thus given up until the process restarts.
package final class WorkFeed: Sendable {
  private struct State {
    /// The number of items that the consumer has room for.
    var demand = 0
    var items: [WorkItem] = []
    var finishedTasks: [String] = []
    /// The error of the latest request, if it failed.
    var failure: (any Error)?
    var isDrained = false
    var isStopped = false
  }

  private let state: Monitor<State>
  private let thread: WorkerThread

  /// Starts a feed, which the caller must stop.
  ///
  /// - Parameters:
  ///   - settings: The agent's nodes and credentials.
  ///   - pollMilliseconds: The pause after an error, and the interval of what must be polled.
  ///   - isOnce: Whether it ends when there is no more work. It then shares none.
  ///   - onChange: Called on the feed's thread after each request.
  package init(
    _ settings: QuestionClient.Settings, pollMilliseconds: Int, isOnce: Bool,
    onChange: @escaping @Sendable () -> Void = {}
  ) {
    let state = Monitor(State())
    self.state = state
    thread = WorkerThread { Self.fetch(settings, pollMilliseconds, isOnce, state, onChange) }
  }

  /// With `isOnce`, whether all work has been taken.
  package var isDrained: Bool { state.read { $0.isDrained } }

  /// Returns up to `count` items, and orders the rest. Throws for as long as requests fail.
  package func take(upTo count: Int, waitMilliseconds: Int = 0) throws -> [WorkItem] {
    if waitMilliseconds > 0 {
      state.update { $0.demand = count }
      _ = state.wait(nanoseconds: UInt64(waitMilliseconds) * 1_000_000) {
        $0.items.isEmpty && $0.failure == nil && !$0.isDrained ? nil : ()
      }
    }
    return try state.update { state -> Result<[WorkItem], any Error> in
      let items = Array(state.items.prefix(count))
      state.items.removeFirst(items.count)
      state.demand = count - items.count
      return state.failure.map { .failure($0) } ?? .success(items)
    }.get()
  }

  /// Notes that a node has taken an item's last write.
  package func finish(_ item: WorkItem) { state.update { $0.finishedTasks.append(item.task) } }

  /// Cancels the request in flight, and leaves the work to the agent's other processes.
  package func stop() {
    state.update { $0.isStopped = true }
    thread.join()
  }

  private static func fetch(
    _ settings: QuestionClient.Settings, _ pollMilliseconds: Int, _ isOnce: Bool,
    _ state: Monitor<State>, _ onChange: () -> Void
  ) {
    let client = QuestionClient(settings) { state.read { $0.isStopped } }.client
    var list = WorkList(client, category: settings.category, pollMilliseconds: pollMilliseconds)
    var identity: WorkList.Identity?
    var lock: WorkerLock?
    defer { lock?.release() }
    while let limit = waitForDemand(state) {
      let finishedTasks = state.update { state in
        defer { state.finishedTasks = [] }
        return state.finishedTasks
      }
      for task in finishedTasks { list.finish(task) }
      do {
        // A wait would hide that the nodes are reachable again.
        let waits = !isOnce && identity != nil
        let agent = try identity ?? WorkList.Identity(from: client.read("/v1/agents/me"))
        identity = agent
        if !isOnce, lock?.agent != agent.id {
          lock?.release()
          lock = WorkerLock(of: agent.id, settings)
        }
        let items = try list.next(limit: limit, for: agent, worker: lock?.name, waits: waits)
        state.update {
          $0.items = items
          $0.failure = nil
          $0.isDrained = isOnce && items.isEmpty
        }
        onChange()
        if !items.isEmpty || !waits { continue }
      } catch {
        // The agent may have registered again by the next attempt.
        identity = nil
        state.update { $0.failure = error }
        onChange()
      }
      let now = SystemClock.milliseconds
      let resumption = identity == nil ? now + pollMilliseconds : list.nextRequest
      let pause = max(resumption, now) - now
      _ = state.wait(nanoseconds: UInt64(pause) * 1_000_000) { $0.isStopped ? () : nil }
    }
  }

  /// Returns the number of items to fetch; `nil` once the feed has ended.
  private static func waitForDemand(_ state: Monitor<State>) -> Int? {
    let demand = state.wait { state -> Int? in
      if state.isStopped || state.isDrained { return 0 }
      // Only a request can clear a failure.
      let demand = state.failure == nil ? state.demand : max(state.demand, 1)
      return demand > 0 && state.items.isEmpty ? demand : nil
    }
    return demand > 0 ? demand : nil
  }
}
