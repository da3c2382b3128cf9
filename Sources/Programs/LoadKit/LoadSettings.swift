package import ProgramKit

/// How answers are measured.
package struct LoadSettings: Sendable {
  /// Connections that are used at the same time.
  package let clientCount: Int
  /// Seconds of one measurement.
  package let seconds: Int
  /// Answers in one request of a batch.
  package let batchCount: Int
  /// Bytes of text in an answer: content and reasoning.
  package let bytes: Int
  /// How often each load is measured.
  package let repeats: Int

  /// How long each load runs before it counts.
  package static let warmUpSeconds = 1
  /// Questions that are asked first; an agent that has answered them all gives way to a new one.
  package static let questionCount = 2_000
  /// The reasoning of every answer.
  static let reasoning = "Measured by bench ingest."
  /// What an answer's text may have, so that its content keeps the limits of the API.
  package static let bytesRange = reasoning.utf8.count + 10...reasoning.utf8.count + 1_000

  /// Reads what the command line says.
  package init(_ arguments: ArgumentList) throws {
    clientCount = try arguments.integer("clients", in: 1...1_024, default: 64)
    seconds = try arguments.integer("seconds", in: 1...3_600, default: 10)
    batchCount = try arguments.integer("batch", in: 1...1_000, default: 100)
    bytes = try arguments.integer("bytes", in: LoadSettings.bytesRange, default: 256)
    repeats = try arguments.integer("repeats", in: 1...100, default: 3)
  }

  /// The settings as a report tells them.
  package static let figures: [ReportField<LoadSettings>] = [
    ReportField("clients", "# clients, ") { .number($0.clientCount) },
    ReportField("seconds", "# s, ") { .number($0.seconds) },
    ReportField("bytes", "# bytes per answer, ") { .number($0.bytes) },
    ReportField("batch", "# answers per batch, ") { .number($0.batchCount) },
    ReportField("repeats") { .number($0.repeats) },
  ]
}
