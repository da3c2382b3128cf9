import Platform
import Testing

@Suite struct DatabaseLoaderTests {
  private struct Fault: Error {}

  /// A stand-in for a database.
  private final class Log {
    var steps: [Int] = []
  }

  @Test func `steps run in order, however many are queued`() throws {
    let done = Monitor<[Int]>([])
    let loader = DatabaseLoader { Log() }
    for number in 0..<2_000 { try loader.submit { $0.steps.append(number) } }
    try loader.submit { log in
      let steps = log.steps
      done.update { $0 = steps }
    }
    try loader.finish()
    #expect(done.read { $0 } == Array(0..<2_000))
  }

  @Test func `a step's error is thrown by a later submission and by finish`() throws {
    let loader = DatabaseLoader { Log() }
    try loader.submit { _ in throw Fault() }
    #expect(throws: Fault.self) { while true { try loader.submit { _ in } } }
    #expect(throws: Fault.self) { try loader.finish() }
    let unopened = DatabaseLoader<Log> { throw Fault() }
    #expect(throws: Fault.self) { try unopened.finish() }
  }

  @Test func `an abandoned loader stops after a prefix of its steps`() throws {
    let done = Monitor<[Int]>([])
    let loader = DatabaseLoader { Log() }
    for number in 0..<100 { try loader.submit { _ in done.update { $0.append(number) } } }
    loader.cancel()
    let steps = done.read { $0 }
    #expect(steps == Array(0..<steps.count))
  }
}
