internal import Primitives
internal import Glibc
internal import Platform
internal import QUICTransport
package import Telemetry

/// Writes log lines (time, level, message, fields) on a dedicated thread, so that a stalled reader
/// blocks nothing else.
package final class LogOutput: Sendable {
  private struct Queue: Sendable {
    var lines: [[UInt8]] = []
    var byteCount = 0
    /// Lines lost since the last one that was kept.
    var dropped: UInt64 = 0
    var droppedTotal: UInt64 = 0
    var isWriting = false
  }

  /// The limit on queued bytes.
  private static let bytesMax = 1 << 20
  /// The time that the process waits for the reader at exit.
  private static let flushTimeoutNanoseconds: UInt64 = 500_000_000

  /// The pause after a batch. Meanwhile the event loop queues lines without waking a thread for
  /// each.
  private static let batchNanoseconds: UInt64 = 2_000_000
  /// `PIPE_BUF`: writes up to this size are not interleaved with those of other processes.
  private static let atomicBytes = 4_096

  private let queue = Monitor(Queue())

  /// Writes to an open descriptor, from now on and as long as the process lives.
  package init(descriptor: Int32 = 2) {
    _ = WorkerThread { [queue] in
      while true {
        LogOutput.write(LogOutput.next(queue), to: descriptor, queue)
        SystemClock.wait(until: SystemClock.nanoseconds + LogOutput.batchNanoseconds)
      }
    }
  }

  /// Lines that were lost because the reader stalled or the output failed.
  package var droppedCount: UInt64 { queue.read(\.droppedTotal) }

  /// A logger that writes one line per call; `onProgress` receives the progress of long operations.
  package func logger(
    level: LogLevel, onProgress: @escaping @Sendable (WorkProgress) -> Void = { _ in }
  ) -> Logger {
    Logger(level: level, onFlush: flush, onProgress: onProgress) { [queue] line in
      let bytes = LogOutput.text(line.level, line.message, line.fields)
      queue.update { queue in
        guard queue.byteCount + bytes.count <= LogOutput.bytesMax else {
          queue.dropped += 1
          queue.droppedTotal += 1
          return
        }
        if queue.dropped > 0 {
          queue.lines.append(
            LogOutput.text(
              .warning, "dropped log lines because the reader was too slow",
              [LogField("lines", "\(queue.dropped)")]))
          queue.dropped = 0
        }
        queue.byteCount += bytes.count
        queue.lines.append(bytes)
      }
    }
  }

  private func flush() {
    _ = queue.wait(nanoseconds: LogOutput.flushTimeoutNanoseconds) { queue in
      queue.lines.isEmpty && !queue.isWriting ? true : nil
    }
  }

  private static func next(_ queue: Monitor<Queue>) -> [[UInt8]] {
    queue.update { $0.isWriting = false }
    return queue.wait { queue in
      guard !queue.lines.isEmpty else { return nil }
      queue.isWriting = true
      defer { queue.lines = [] }
      return queue.lines
    }
  }

  private static func write(_ lines: [[UInt8]], to descriptor: Int32, _ queue: Monitor<Queue>) {
    var rest = lines[...]
    while var bytes = rest.popFirst() {
      var count: UInt64 = 1
      while let next = rest.first, bytes.count + next.count <= atomicBytes {
        bytes += rest.removeFirst()
        count += 1
      }
      // An output that is full, closed or gone must not stop a node.
      let isWritten = (try? ByteStream(descriptor, name: "the log").write(bytes)) != nil
      queue.update { queue in
        queue.byteCount = max(0, queue.byteCount - bytes.count)
        if !isWritten { queue.droppedTotal += count }
      }
    }
  }

  private static func text(
    _ level: LogLevel, _ message: StaticString, _ fields: [LogField]
  ) -> [UInt8] {
    var line: [UInt8] = []
    line.reserveCapacity(160)
    line += CalendarTime.text(milliseconds: SystemClock.wallMilliseconds).utf8
    line.append(0x20)
    line += name(level).utf8
    line.append(0x20)
    message.withUTF8Buffer { line += $0 }
    for field in fields {
      line.append(0x20)
      line += field.name.description.utf8
      line.append(UInt8(ascii: "="))
      line += quoted(field.value).utf8
    }
    line.append(0x0a)
    return line
  }

  private static func name(_ level: LogLevel) -> String {
    switch level {
    case .debug: "DEBUG"
    case .info: "INFO"
    case .warning: "WARN"
    case .error: "ERROR"
    }
  }

  /// A value in quotes when it needs them; control characters never reach a terminal.
  private static func quoted(_ value: String) -> String {
    let isPlain = value.utf8.allSatisfy { $0 > 0x20 && $0 != UInt8(ascii: "\"") && $0 < 0x7f }
    if isPlain && !value.isEmpty { return value }
    var text = "\""
    for scalar in value.unicodeScalars {
      switch scalar {
      case "\"", "\\": text += "\\\(scalar)"
      case _ where scalar.value < 0x20 || scalar.value == 0x7f: text += "?"
      default: text.unicodeScalars.append(scalar)
      }
    }
    return text + "\""
  }
}

/// Turns the transport's log lines into the node's.
enum TransportLog {
  /// A sink for the transport.
  static func sink(_ logger: Logger) -> QUICLogger {
    { level, event, fields in
      logger.log(level, "transport", [LogField("event", event)] + fields.map(LogField.init))
    }
  }
}
