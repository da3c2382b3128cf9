/// How much a log line matters.
package enum LogLevel: Int, Comparable, CaseIterable, Sendable {
  /// For finding a fault in the program.
  case debug
  /// What an operator may want to know.
  case info
  /// Something was refused or went wrong and the node goes on.
  case warning
  /// Something an operator must act on.
  case error

  package static func < (left: LogLevel, right: LogLevel) -> Bool {
    left.rawValue < right.rawValue
  }
}

/// A named detail of a log line.
package struct LogField: Hashable, Sendable {
  /// The name.
  package let name: String
  /// The value as text.
  package let value: String

  package init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }
}

/// One line of a log: a constant message and details.
package struct LogLine: Sendable {
  /// How much it matters.
  package let level: LogLevel
  /// What happened, the same words every time.
  package let message: StaticString
  /// The details, in the order they were given.
  package let fields: [LogField]
}

/// How far long work is, for those who wait for its end and read no log.
package enum WorkProgress: Hashable, Sendable {
  /// Other work begins: what is done, the same words every time.
  case began(String)
  /// A part of it is done.
  case advanced
}

/// A structured logger with an injected sink; passed down as a value, never global.
package struct Logger: Sendable {
  /// Lines below this level are not made.
  package let level: LogLevel
  private let sink: @Sendable (LogLine) -> Void
  private let settle: @Sendable () -> Void
  private let onProgress: @Sendable (WorkProgress) -> Void

  /// Makes a logger; `settle` waits until what the sink was given is written, but not for long.
  package init(
    level: LogLevel, settle: @escaping @Sendable () -> Void = {},
    onProgress: @escaping @Sendable (WorkProgress) -> Void = { _ in },
    sink: @escaping @Sendable (LogLine) -> Void
  ) {
    self.level = level
    self.settle = settle
    self.onProgress = onProgress
    self.sink = sink
  }

  /// Sees to it that the lines so far are written before the process ends or is replaced.
  package func flush() { settle() }

  /// Says how far long work is, on any thread; whatever the level, and without a line.
  package func report(_ progress: WorkProgress) { onProgress(progress) }

  /// Returns a logger that adds a field to each line that lacks it, and reports no progress.
  package func adding(_ field: LogField) -> Logger {
    Logger(level: level, settle: settle) { [sink] line in
      sink(
        LogLine(
          level: line.level, message: line.message,
          fields: line.fields.contains(field) ? line.fields : [field] + line.fields))
    }
  }

  /// A logger that drops every line.
  package static let silent = Logger(level: .error) { _ in }

  /// Writes a line of the audit log, whatever the level.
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
