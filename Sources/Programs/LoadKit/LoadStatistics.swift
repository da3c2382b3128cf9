/// The responses and failures that clients have counted.
package struct LoadCounts: Sendable {
  /// Operations that succeeded; a request can carry several.
  package var operations = 0
  /// Responses other than a success, by status.
  package var refusals: [Int: Int] = [:]
  /// The first connection error.
  package var fault: String?
  /// Connections that failed.
  var failedConnections = 0
  /// The latency of each successful request, in microseconds.
  var latencies: [UInt32] = []

  init(merging parts: [LoadCounts] = []) {
    for part in parts {
      operations += part.operations
      refusals.merge(part.refusals, uniquingKeysWith: +)
      fault = fault ?? part.fault
      failedConnections += part.failedConnections
      latencies += part.latencies
    }
  }

  mutating func record(status: Int, nanoseconds: UInt64, operations: Int = 1) {
    guard (200..<300).contains(status) else { return refusals[status, default: 0] += 1 }
    self.operations += operations
    latencies.append(UInt32(clamping: nanoseconds / 1_000))
  }

  mutating func record(fault: String) {
    failedConnections += 1
    self.fault = self.fault ?? fault
  }
}

/// The result of one measurement.
package struct LoadStatistics: Sendable {
  /// Concurrent connections.
  package var clients: Int
  /// The length of the measurement.
  package var seconds: Double
  /// Operations that succeeded.
  package var operations: Int
  /// The rate of successful operations.
  package var operationsPerSecond: Double
  /// The rate of successful requests.
  package var requestsPerSecond: Double
  /// The p50 latency of successful requests.
  package var medianMicroseconds: UInt32
  /// The p99 latency of successful requests.
  package var p99Microseconds: UInt32
  /// The maximum latency of successful requests.
  package var maxMicroseconds: UInt32
  /// The CPU time of each server; empty when their processes are not known.
  package var nodeMicrosecondsPerOperation: [Double]
  /// The CPU time of this process.
  package var clientMicrosecondsPerOperation: Double
  /// The memory of all servers at the end.
  package var residentBytes: Int
  /// Responses other than a success, by status.
  package var refusals: [Int: Int]
  /// Connections that failed.
  package var failedConnections: Int
  /// The first connection error.
  package var fault: String?
}
