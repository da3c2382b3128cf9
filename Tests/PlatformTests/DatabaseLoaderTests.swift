import Platform
import Testing

@Suite struct `Databases that are filled on a thread of their own` {
  private struct Fault: Error {}

  /// Stands for a database.
  private final class Log {
    var steps: [Int] = []
  }

  @Test func `steps are done in their order, however many wait`() throws {
    let done = Monitor<[Int]>([])
    let filling = DatabaseLoader { Log() }
    for number in 0..<2_000 { try filling.then { $0.steps.append(number) } }
    try filling.then { log in
      let steps = log.steps
      done.update { $0 = steps }
    }
    try filling.finish()
    #expect(done.read { $0 } == Array(0..<2_000))
  }

  @Test func `what a step fails with reaches whoever gives the next or waits for the end`() throws {
    let filling = DatabaseLoader { Log() }
    try filling.then { _ in throw Fault() }
    #expect(throws: Fault.self) { while true { try filling.then { _ in } } }
    #expect(throws: Fault.self) { try filling.finish() }
    let unopened = DatabaseLoader<Log> { throw Fault() }
    #expect(throws: Fault.self) { try unopened.finish() }
  }

  @Test func `an abandoned one ends after some of its steps`() throws {
    let done = Monitor<[Int]>([])
    let filling = DatabaseLoader { Log() }
    for number in 0..<100 { try filling.then { _ in done.update { $0.append(number) } } }
    filling.abandon()
    let steps = done.read { $0 }
    #expect(steps == Array(0..<steps.count))
  }
}
