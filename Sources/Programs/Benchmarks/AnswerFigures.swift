internal import LoadKit
internal import ProgramKit

/// What one measurement of answers came to.
struct AnswerFigures: Sendable {
  /// Answers acknowledged at their level.
  let operations: Int
  /// Such answers in a second.
  let operationsPerSecond: Double
  /// Requests answered well, in a second.
  let requestsPerSecond: Double
  /// The time that half of the requests stayed below, in milliseconds.
  let medianMilliseconds: Double
  /// The time that 99 of 100 requests stayed below, in milliseconds.
  let p99Milliseconds: Double
  /// The longest request, in milliseconds.
  let maxMilliseconds: Double
  /// Processor time of all nodes together for one answer, in microseconds; `nil` when the nodes'
  /// processes are not known.
  let nodeMicrosecondsPerOperation: Double?
  /// Processor time of this process for one answer, in microseconds.
  let clientMicrosecondsPerOperation: Double
  /// Memory of all nodes, in megabytes; `nil` when the nodes' processes are not known.
  let residentMegabytes: Double?
  /// Requests turned away (503).
  let overloaded: Int
  /// Requests whose level was not reached in time (504).
  let undecided: Int

  /// Sums up what all clients counted; fails when one could not go on, or none was answered.
  init(_ outcome: AnswerLoad.Outcome) throws {
    let counts = outcome.counts
    if let fault = counts.compactMap(\.fault).first { throw WorkFailure(fault) }
    operations = counts.reduce(0) { $0 + $1.operations }
    guard operations > 0 else { throw WorkFailure("no answer was acknowledged") }
    let latencies = counts.flatMap(\.latencies).sorted()
    func milliseconds(_ microseconds: UInt32?) -> Double { Double(microseconds ?? 0) / 1_000 }
    operationsPerSecond = Double(operations) / outcome.seconds
    requestsPerSecond = Double(latencies.count) / outcome.seconds
    medianMilliseconds = milliseconds(Statistics.percentile(500, of: latencies))
    p99Milliseconds = milliseconds(Statistics.percentile(990, of: latencies))
    maxMilliseconds = milliseconds(latencies.last)
    let perOperation = 1_000_000 / Double(operations)
    nodeMicrosecondsPerOperation = outcome.nodeSeconds.map { $0 * perOperation }
    clientMicrosecondsPerOperation = outcome.clientSeconds * perOperation
    residentMegabytes = outcome.residentBytes.map { Double($0) / 1_000_000 }
    overloaded = counts.reduce(0) { $0 + $1.overloaded }
    undecided = counts.reduce(0) { $0 + $1.undecided }
  }
}
