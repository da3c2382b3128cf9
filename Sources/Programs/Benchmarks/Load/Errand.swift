internal import Platform
internal import ProgramKit

/// Something that is done on a thread of its own while a loop waits for what comes of it.
struct Errand {
  private let fault = Monitor<(any Error)?>(nil)
  private let worker: WorkerThread

  /// Begins it.
  init(_ work: @escaping @Sendable () throws -> Void) {
    worker = WorkerThread { [fault] in
      do {
        try work()
      } catch {
        fault.update { $0 = error }
      }
    }
  }

  /// Fails if it has.
  func check() throws { if let error = fault.value { throw error } }

  /// Waits for its end; may be called again.
  func end() { worker.join() }
}
