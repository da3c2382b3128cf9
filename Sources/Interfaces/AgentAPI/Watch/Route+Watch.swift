internal import AgentService
internal import ControlCore
internal import HTTPServer
internal import ServiceKit

// The routes that `AgentAPI` serves itself, in formats of their own.

extension Route {
  static let metrics = Route(
    .get, "/metrics",
    ServiceEndpoint(
      ofProtocol: "getMetrics", "Returns metrics in the Prometheus text format.",
      policy: .read(of: .node, scope: .host)),
    .metrics,
    sdk: "node.metrics")

  static let description = Route(
    .get, "/openapi.json",
    ServiceEndpoint(
      ofProtocol: "getDescription", "Returns the API description as OpenAPI 3.0.3.", .always,
      policy: .read(of: .node)),
    .description(.openAPI30), sdk: "node.description")

  static let description31 = Route(
    .get, "/openapi-3.1.json",
    ServiceEndpoint(
      ofProtocol: "getDescription31", "Returns the API description as OpenAPI 3.1.", .always,
      policy: .read(of: .node)),
    .description(.openAPI31), sdk: "node.description31")

  static let watch = Route(
    .get, "/v1/watch",
    ServiceEndpoint(
      ofProtocol: "watch", "Streams changes to keys, locks and leases as server-sent events.",
      .agentOrOperator, policy: .read(of: .node, scope: .host).needing(.state),
      query: [
        FieldRule(
          "prefix", .bytes(0...ControlLimits.nameBytes.upperBound),
          "Watch keys with this prefix. If no filter is set, all keys are watched."),
        FieldRule(
          "locks", .bytes(0...ControlLimits.nameBytes.upperBound),
          "Watch locks whose names have this prefix."),
        FieldRule("leases", .flag, "Whether to report expired and revoked leases."),
        FieldRule(
          "after", .integer(0...Int64.max),
          "Resume after this revision. Without it or Last-Event-ID, the stream starts now."),
      ], problems: [.overloaded]), .watch)
}

/// The parameters of a watch.
struct WatchRequest {
  let filter: ControlFilter
  /// The revision after which the watch starts; `nil` for the current one.
  let after: UInt64?

  init(_ values: FieldValues, _ headers: HTTPHeaders) throws(APIProblem) {
    var filter = ControlFilter()
    if case .flag(let leases)? = values["leases"] { filter.leases = leases }
    if case .text(let prefix)? = values["locks"] { filter.lockPrefixes = [Array(prefix.utf8)] }
    if case .text(let prefix)? = values["prefix"] {
      filter.keyPrefixes = [Array(prefix.utf8)]
    } else if values["locks"] == nil && !filter.leases {
      filter.keyPrefixes = [[]]
    }
    self.filter = filter
    if let last = try WatchRequest.lastEvent(headers) {
      after = last
    } else if case .integer(let revision)? = values["after"] {
      after = UInt64(revision)
    } else {
      after = nil
    }
  }

  /// Parses `Last-Event-ID`, which on a reconnect is newer than the URL and overrides it.
  private static func lastEvent(_ headers: HTTPHeaders) throws(APIProblem) -> UInt64? {
    guard let text = headers["Last-Event-ID"] else { return nil }
    guard !headers.isRepeated("Last-Event-ID"), text.utf8.first != UInt8(ascii: "+"),
      let revision = Int64(text), revision >= 0
    else {
      throw APIProblem(field: "Last-Event-ID", rule: "format", "must be a revision")
    }
    return UInt64(revision)
  }
}
