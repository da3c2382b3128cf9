internal import Records
internal import ProgramKit
internal import Primitives
internal import Platform
internal import Configuration
internal import HTTPServer
internal import ServiceKit
internal import Glibc

/// The progress of an exporter.
struct ExportStatus: Sendable, MetricSource {
  var rows: UInt64 = 0
  var failures: UInt64 = 0
  /// The highest height that a node has executed.
  var head: UInt64 = 0
  var nextHeight: UInt64 { cursor.flatMap { ChangeCursor($0) }?.height ?? 0 }
  /// The sink's cursor, once it has been opened.
  var cursor: String?

  static let metrics: Metrics<ExportStatus> = [
    "swarmoracle_export_lag_blocks": Metric("Executed blocks that the sink lacks.") {
      $0.head + 1 - min($0.nextHeight, $0.head + 1)
    },
    "swarmoracle_export_rows_total": Metric("Rows written to the sink.", \.rows),
    "swarmoracle_export_failures_total": Metric("Failed attempts to read or write.", \.failures),
  ]

  /// Serves the metrics on a thread of its own, for as long as the process runs.
  static func serve(_ status: Monitor<ExportStatus>, at address: NetworkAddress) throws {
    let isListening = Monitor<Bool?>(nil)
    let thread = Computation<Void> {
      defer { isListening.update { $0 = false } }
      var configuration = HTTPServerConfiguration()
      (configuration.address, configuration.port, configuration.connectionsMax) = (
        address.host, address.port, 16
      )
      let server = try HTTPServer(configuration: configuration) { _, responder in
        var text = MetricsText(labels: [])
        text.write(status.value)
        responder.respond(
          HTTPResponse(status: 200, contentType: "text/plain; version=0.0.4", body: text.bytes))
      }
      isListening.update { $0 = true }
      while true {
        var pollEntry = pollfd(fd: server.pollDescriptor, events: Int16(POLLIN), revents: 0)
        poll(&pollEntry, 1, Int32(clamping: server.timeoutMilliseconds ?? -1))
        server.run()
      }
    }
    let hasStarted = isListening.wait { $0 }
    if !hasStarted { try thread.value() }
  }
}
