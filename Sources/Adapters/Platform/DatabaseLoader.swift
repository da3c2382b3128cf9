/// Fills a database on a thread of its own, step by step, so that several are made at once.
package final class DatabaseLoader<Database>: Sendable {
  /// Does something to the database.
  package typealias Step = @Sendable (Database) throws -> Void

  /// Steps that wait for the thread.
  private static var stepsMax: Int { 32 }

  private struct Queue {
    var steps: [Step] = []
    /// Whether no step follows.
    var isEnded = false
    /// Whether the thread takes no more.
    var isOver = false
  }

  private let queue: Monitor<Queue>
  private let filling: Computation<Bool>

  /// Begins with making the database.
  package init(_ open: @escaping @Sendable () throws -> Database) {
    let queue = Monitor(Queue())
    self.queue = queue
    filling = Computation {
      defer { queue.update { $0.isOver = true } }
      let database = try open()
      while let step = DatabaseLoader.next(queue) { try step(database) }
      return true
    }
  }

  /// Hands over the next step once there is room; throws what an earlier one has failed with.
  package func then(_ step: @escaping Step) throws {
    let isOver = queue.wait { queue -> Bool? in
      if queue.isOver { return true }
      return queue.steps.count < DatabaseLoader.stepsMax ? false : nil
    }
    if isOver { _ = try filling.value() }
    queue.update { $0.steps.append(step) }
  }

  /// Waits until all steps are done.
  package func finish() throws {
    queue.update { $0.isEnded = true }
    _ = try filling.value()
  }

  /// Ends the thread when something else has failed, without the steps that wait.
  package func abandon() {
    queue.update { queue in
      queue.isEnded = true
      queue.steps = []
    }
    // What it says was not asked for.
    _ = try? filling.value()
  }

  /// Takes the next step; `nil` after the last one.
  private static func next(_ queue: Monitor<Queue>) -> Step? {
    _ = queue.wait { queue in queue.isEnded || !queue.steps.isEmpty ? true : nil }
    // Whoever waits for room is woken by this.
    return queue.update { $0.steps.isEmpty ? nil : $0.steps.removeFirst() }
  }
}
