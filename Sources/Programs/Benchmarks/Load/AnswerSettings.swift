internal import LoadKit
internal import ProgramKit

/// The options that `bench ingest` and `bench finality` share.
struct AnswerSettings: Sendable {
  let clients: Int
  let seconds: Int
  let batchCount: Int
  let bytes: Int
  var repeats = 0

  /// Reads every option except `repeats`; `clients` and `batch` are those options' help texts.
  init(_ options: inout OptionReader, clients: String, batch: String) {
    self.clients = options.clients(clients, atMost: 1_024, default: 64)
    seconds = options.seconds("seconds per measurement", default: 10)
    batchCount = options.integer("batch", batch, in: 1...1_000, default: 100)
    bytes = options.integer(
      "bytes", "bytes of text per answer", in: IngestWorkload.bytesRange, default: 256)
  }

  static let fields: [ReportField<AnswerSettings>] = [
    ReportField("clients", "# clients, ") { .number($0.clients) },
    ReportField("seconds", "# s, ") { .number($0.seconds) },
    ReportField("bytes", "# bytes per answer, ") { .number($0.bytes) },
    ReportField("batch", "# answers per batch, ") { .number($0.batchCount) },
    ReportField("repeats") { .number($0.repeats) },
  ]
}

/// The results of an `AnswerLoad`, converted to the units that reports use.
extension LoadStatistics {
  /// Returns `self`, or throws if a client failed or no answer was acknowledged.
  func validated() throws -> LoadStatistics {
    if let fault { throw WorkFailure(fault) }
    guard operations > 0 else { throw WorkFailure("no answer was acknowledged") }
    return self
  }

  var medianMilliseconds: Double { Double(medianMicroseconds) / 1_000 }
  var p99Milliseconds: Double { Double(p99Microseconds) / 1_000 }
  var maxMilliseconds: Double { Double(maxMicroseconds) / 1_000 }
  var overloadedCount: Double { Double(refusals[503] ?? 0) }
  var undecidedCount: Double { Double(refusals[504] ?? 0) }

  /// The CPU time of all nodes per operation; `nil` when their processes are not known.
  var nodeMicroseconds: Double? {
    nodeMicrosecondsPerOperation.isEmpty ? nil : nodeMicrosecondsPerOperation.reduce(0, +)
  }

  /// The memory of all nodes; `nil` when their processes are not known.
  var nodeMegabytes: Double? { nodeMicroseconds.map { _ in Double(residentBytes) / 1_000_000 } }
}
