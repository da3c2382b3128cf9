/// The severity of a log line.
package enum LogLevel: Int, Comparable, CaseIterable, Sendable {
  /// Detail for debugging.
  case debug
  /// Information for operators.
  case info
  /// A rejection or failure that the node tolerates.
  case warning
  /// A failure that requires operator action.
  case error

  package static func < (left: LogLevel, right: LogLevel) -> Bool {
    left.rawValue < right.rawValue
  }
}

/// A key-value pair of a log line.
package struct LogField: Hashable, Sendable {
  package let name: String
  package let value: String

  package init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }
}

/// One line of a log: a constant message and fields.
package struct LogLine: Sendable {
  package let level: LogLevel
  /// A constant description of the event.
  package let message: StaticString
  /// The fields, in the caller's order.
  package let fields: [LogField]
}

/// The progress of long-running work, for observers that wait for it and do not read the log.
package enum WorkProgress: Hashable, Sendable {
  /// A new stage has begun, with a constant description.
  case began(String)
  /// The current stage has made progress.
  case advanced
}

/// A structured logger with an injected sink; passed down as a value, never global.
package struct Logger: Sendable {
  /// The minimum level that is logged.
  package let level: LogLevel
  private let sink: @Sendable (LogLine) -> Void
  private let onFlush: @Sendable () -> Void
  private let onProgress: @Sendable (WorkProgress) -> Void

  /// Creates a logger. `onFlush` waits, with a short timeout, until the sink has written its lines.
  package init(
    level: LogLevel, onFlush: @escaping @Sendable () -> Void = {},
    onProgress: @escaping @Sendable (WorkProgress) -> Void = { _ in },
    sink: @escaping @Sendable (LogLine) -> Void
  ) {
    self.level = level
    self.onFlush = onFlush
    self.onProgress = onProgress
    self.sink = sink
  }

  /// Waits for pending lines to be written; call it before exit or exec.
  package func flush() { onFlush() }

  /// Reports progress from any thread, regardless of the level and without logging a line.
  package func report(_ progress: WorkProgress) { onProgress(progress) }

  /// Returns a logger that adds a field to each line that lacks it, and reports no progress.
  package func adding(_ field: LogField) -> Logger {
    Logger(level: level, onFlush: onFlush) { [sink] line in
      sink(
        LogLine(
          level: line.level, message: line.message,
          fields: line.fields.contains(field) ? line.fields : [field] + line.fields))
    }
  }

  /// A logger that drops every line.
  package static let silent = Logger(level: .error) { _ in }

  /// Writes a line of the audit log, regardless of the level.
  package func audit(_ fields: [LogField]) {
    sink(LogLine(level: .info, message: "audit", fields: fields))
  }

  /// Writes a line with fields given by name.
  package func log(
    _ level: LogLevel, _ message: StaticString,
    _ fields: @autoclosure () -> KeyValuePairs<String, String>
  ) {
    log(level, message, fields().map { LogField($0.key, $0.value) })
  }

  /// Writes a line when its level is high enough; the fields are not evaluated otherwise.
  package func log(
    _ level: LogLevel, _ message: StaticString, _ fields: @autoclosure () -> [LogField] = []
  ) {
    guard level >= self.level else { return }
    sink(LogLine(level: level, message: message, fields: fields()))
  }
}
