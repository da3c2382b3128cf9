/// Populates a database on a dedicated thread, so that several can be built in parallel.
package final class DatabaseLoader<Database>: Sendable {
  /// An operation on the database.
  package typealias Step = @Sendable (Database) throws -> Void

  /// The queue's capacity.
  private static var stepsMax: Int { 32 }

  private struct Queue {
    var steps: [Step] = []
    /// Whether no more steps will be submitted.
    var isClosed = false
    /// Whether the thread has exited.
    var hasExited = false
  }

  private let queue: Monitor<Queue>
  private let task: Computation<Bool>

  /// Starts the thread, which first opens the database.
  package init(_ open: @escaping @Sendable () throws -> Database) {
    let queue = Monitor(Queue())
    self.queue = queue
    task = Computation {
      defer { queue.update { $0.hasExited = true } }
      let database = try open()
      while let step = DatabaseLoader.next(queue) { try step(database) }
      return true
    }
  }

  /// Enqueues a step, blocking while the queue is full. Throws an earlier step's error.
  package func submit(_ step: @escaping Step) throws {
    let hasExited = queue.wait { queue -> Bool? in
      if queue.hasExited { return true }
      return queue.steps.count < DatabaseLoader.stepsMax ? false : nil
    }
    if hasExited { _ = try task.value() }
    queue.update { $0.steps.append(step) }
  }

  /// Waits until all steps are done.
  package func finish() throws {
    queue.update { $0.isClosed = true }
    _ = try task.value()
  }

  /// Drops the queued steps and joins the thread, after a failure elsewhere.
  package func cancel() {
    queue.update { queue in
      queue.isClosed = true
      queue.steps = []
    }
    // The caller already has an error to report.
    _ = try? task.value()
  }

  /// Dequeues the next step; `nil` after the last one.
  private static func next(_ queue: Monitor<Queue>) -> Step? {
    _ = queue.wait { queue in queue.isClosed || !queue.steps.isEmpty ? true : nil }
    // `update` wakes a producer blocked on the full queue.
    return queue.update { $0.steps.isEmpty ? nil : $0.steps.removeFirst() }
  }
}
