internal import Platform
internal import ProgramKit

/// The load generator of benchmarks and drills, and LoadKit's main type: it runs
/// clients for a time, and measures throughput, latency, CPU time and memory.
///
/// Clients with prebuilt requests share one thread and raw sockets (`ConnectionGroup`). The clients
/// of an `AnswerLoad` have a thread and a libcurl connection each, because they block to hold a
/// fixed rate or to register an agent, and may be given host names and TLS. All clients share the
/// CPUs with the servers, so their own CPU time is reported separately.
package struct LoadGenerator: Sendable {
  /// The time that a load runs before measurement starts.
  package static let warmUpSeconds = 1

  private let processes: [Int32]

  /// Measures the CPU time and memory of the servers' `processes`, which is empty if they are
  /// unknown.
  package init(processes: [Int32]) { self.processes = processes }

  /// Warms up, and then measures for `seconds`.
  package func run(_ clients: [LoadClient], seconds: Int) throws -> LoadStatistics {
    let group = try ConnectionGroup()
    try group.open(clients)
    try group.run(nanoseconds: UInt64(Self.warmUpSeconds) * 1_000_000_000)
    return try measure(clients.count, cpu: ProcessUsage.runningThreadsSeconds) { _ in
      group.isCounting = true
      try group.run(nanoseconds: UInt64(seconds) * 1_000_000_000)
      group.close()
      return (group.counts, SystemClock.nanoseconds)
    }
  }

  /// Sends all requests of clients with finite request lists, without measuring.
  package static func sendAll(_ clients: [LoadClient], timeoutSeconds: Int) throws -> LoadCounts {
    let group = try ConnectionGroup()
    try group.open(clients)
    group.isCounting = true
    let isDone = try group.run(nanoseconds: UInt64(timeoutSeconds) * 1_000_000_000) {
      group.finishedCount + group.counts.failedConnections >= clients.count
    }
    guard isDone else {
      throw WorkFailure("\(group.counts.operations) requests took \(timeoutSeconds) s")
    }
    return group.counts
  }

  /// Connects the clients, and then measures for `seconds` and until the last response.
  func run(
    _ clients: inout [IngestClient], first count: Int, _ pattern: AnswerPattern, seconds: Int
  ) throws -> LoadStatistics {
    let barrier = Monitor<(connected: Int, start: UInt64?)>((0, nil))
    let threads = clients.prefix(count).enumerated().map { index, client in
      Computation {
        var (client, counts) = (client, LoadCounts())
        let connection = Result { try client.connect() }
        barrier.update { $0.connected += 1 }
        let start = barrier.wait { $0.start }
        // Stagger fixed-rate clients so that they do not all send at once.
        let stagger = (pattern.intervalNanoseconds ?? 0) * UInt64(index) / UInt64(count)
        do {
          try client.run(
            pattern, on: try connection.get(), from: start + stagger,
            until: start + UInt64(seconds) * 1_000_000_000, &counts)
        } catch {
          counts.record(fault: "\(error)")
        }
        return (client: client, counts: counts, end: SystemClock.nanoseconds)
      }
    }
    barrier.wait { $0.connected == count ? () : nil }
    return try measure(count, cpu: ProcessUsage.seconds) { start in
      barrier.update { $0.start = start }
      let results = try threads.map { try $0.value() }
      clients.replaceSubrange(..<count, with: results.map(\.client))
      return (
        LoadCounts(merging: results.map(\.counts)),
        results.map(\.end).reduce(start + UInt64(seconds) * 1_000_000_000, max)
      )
    }
  }

  private func measure(
    _ clients: Int, cpu: (Int32) throws -> Double,
    _ load: (_ start: UInt64) throws -> (counts: LoadCounts, end: UInt64)
  ) throws -> LoadStatistics {
    let serversBefore = try processes.map(cpu)
    let clientBefore = SystemClock.processCPUNanoseconds
    let start = SystemClock.nanoseconds
    let (counts, end) = try load(start)
    let clientSeconds = Double(SystemClock.processCPUNanoseconds - clientBefore) / 1_000_000_000
    // The difference can be negative, because the CPU time of exited threads may be excluded.
    let servers = zip(try processes.map(cpu), serversBefore).map { max(0, $0 - $1) }
    let latencies = counts.latencies.sorted()
    let seconds = Double(max(1, end - start)) / 1_000_000_000
    let perOperation = 1_000_000 / Double(max(1, counts.operations))
    return LoadStatistics(
      clients: clients, seconds: seconds, operations: counts.operations,
      operationsPerSecond: Double(counts.operations) / seconds,
      requestsPerSecond: Double(latencies.count) / seconds,
      medianMicroseconds: Statistics.percentile(500, of: latencies) ?? 0,
      p99Microseconds: Statistics.percentile(990, of: latencies) ?? 0,
      maxMicroseconds: latencies.last ?? 0,
      nodeMicrosecondsPerOperation: servers.map { $0 * perOperation },
      clientMicrosecondsPerOperation: clientSeconds * perOperation,
      residentBytes: try ProcessUsage.residentBytes(of: processes), refusals: counts.refusals,
      failedConnections: counts.failedConnections, fault: counts.fault)
  }
}
