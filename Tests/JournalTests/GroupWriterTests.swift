import Journal
import Platform
import Testing

/// A log that records its calls, and blocks in a write while `isBlocked`.
private struct RecordingLog: GroupLog {
  struct Calls {
    var groups: [[UInt64]] = []
    var durable: [UInt64] = []
    var failures: [IOError] = []
    var requests: [String] = []
    var isBlocked = false
    var isFinished = false
  }

  static let closed = IOError(code: 0, operation: "use")
  static let failure = IOError(code: 5, operation: "write")
  static let failingStep: UInt64 = 13

  let calls: Monitor<Calls>
  var requests: [String] = []

  mutating func beginGroup(_ shared: inout [String]) { (requests, shared) = (shared, []) }

  func write(_ steps: [UInt64], for writer: GroupWriter<Self>) throws(IOError) {
    calls.update { calls in
      calls.groups.append(steps)
      calls.requests += requests
    }
    _ = calls.wait { $0.isBlocked ? nil : true }
    if steps.contains(Self.failingStep) { throw Self.failure }
    if let last = steps.last { writer.acknowledge(through: last, stepCount: steps.count) { _ in } }
  }

  func finish(for writer: GroupWriter<Self>) throws(IOError) {
    calls.update { $0.isFinished = true }
  }
}

struct GroupWriterTests {
  private let calls = Monitor(RecordingLog.Calls())
  private let writer: GroupWriter<RecordingLog>

  init() {
    writer = GroupWriter(
      RecordingLog(calls: calls), shared: [], stepsMax: 3, bytesMax: 100,
      onDurable: { [calls] sequence in calls.update { $0.durable.append(sequence) } },
      onFailure: { [calls] failure in calls.update { $0.failures.append(failure) } })
  }

  private func submit(_ step: UInt64, byteCount: Int = 1) -> Admission {
    writer.submit(step, sequence: step, byteCount: byteCount)
  }

  /// Runs `body` while the thread is blocked in the write of `step`.
  private func whileWriting(_ step: UInt64, _ body: () -> Void) {
    calls.update { $0.isBlocked = true }
    #expect(submit(step) == .accepted)
    _ = calls.wait { $0.groups.last }
    body()
    calls.update { $0.isBlocked = false }
  }

  @Test func `steps that queue behind a write become one group`() throws {
    whileWriting(1) {
      #expect((2...5).map { submit($0) } == [.accepted, .accepted, .accepted, .busy])
    }
    #expect(writer.finish())
    #expect(calls.read { $0.groups } == [[1], [2, 3, 4]])
    #expect(calls.read { $0.durable == [1, 4] && $0.isFinished })
    #expect(writer.read { _, queue in [queue.groups, queue.steps, queue.refusals] } == [2, 4, 1])
    #expect(!writer.finish() && submit(5) == .stopped)
  }

  @Test func `an empty queue accepts a step of any size`() throws {
    whileWriting(1) { #expect([submit(2, byteCount: 500), submit(3)] == [.accepted, .busy]) }
    try writer.flush()
    #expect(calls.read { $0.durable.last } == 2)
    writer.abort()
  }

  @Test func `nothing is written or acknowledged after a failure`() {
    whileWriting(RecordingLog.failingStep) { #expect(submit(14) == .accepted) }
    #expect(throws: RecordingLog.failure) { try writer.flush() }
    #expect(submit(15) == .stopped)
    writer.finish()
    writer.fail(RecordingLog.closed)
    #expect(calls.read { $0.groups.count == 1 && $0.durable.isEmpty && !$0.isFinished })
    #expect(calls.read { $0.failures } == [RecordingLog.failure])
  }

  @Test func `a request causes a group without steps`() {
    #expect(writer.request { _ in false } == .busy)
    let admission = writer.request { shared in
      shared.append("prune")
      return true
    }
    writer.finish()
    #expect(admission == .accepted)
    #expect(calls.read { $0.groups == [[]] && $0.requests == ["prune"] })
  }
}
