internal import AgentService
internal import HTTPServer
internal import ServiceKit

/// One part of a route's path.
enum PathPart: Equatable, Sendable {
  case literal(String)
  /// A part that names something.
  case name(String)
  /// What is left of the path, as several names.
  case names(String)
  /// What is left of the path, slashes included, as one name.
  case rest(String)

  /// The part in an OpenAPI path template.
  var template: String {
    switch self {
    case .literal(let text): text
    case .name(let name), .names(let name), .rest(let name): "{\(name)}"
    }
  }

  /// Reads a path: `{x}` is a name, `{x}...` all that is left as one, `{x}/...` as several.
  static func parts(of path: String) -> [PathPart] {
    var parts: [PathPart] = []
    // The path `/` has one part, which is empty.
    guard path != "/" else { return [.literal("")] }
    for text in path.split(separator: "/") {
      if text == "...", case .name(let name)? = parts.popLast() {
        parts.append(.names(name))
      } else if text.first != "{" {
        parts.append(.literal(String(text)))
      } else if text.hasSuffix("}...") {
        parts.append(.rest(String(text.dropFirst().dropLast(4))))
      } else {
        parts.append(.name(String(text.dropFirst().dropLast())))
      }
    }
    return parts
  }
}

/// Where an endpoint is found over HTTP, and in which form its results go out. A class, since every
/// request carries it along.
final class Route: Sendable {
  /// What makes the answer.
  enum Source: Sendable {
    /// The endpoint, as JSON.
    case endpoint
    case metrics
    /// The description, with schemas in one of the dialects of OpenAPI.
    case description(SchemaDialect)
    case watch
    /// Events of rooms, as long as the client stays.
    case events(RoomsAsked)
    /// A handler in a form of its own, which the description leaves out.
    case handler(any ProtocolHandler)
  }

  let method: HTTPMethod
  let path: [PathPart]
  let endpoint: ServiceEndpoint
  let source: Source
  /// The statuses of success: of two the first is for what is new.
  let statuses: [Int]
  /// The resource and the method of the SDKs, such as `questions.ask`.
  let sdkName: String?

  /// The route that an endpoint declares.
  convenience init(_ endpoint: ServiceEndpoint) {
    guard let binding = endpoint.binding,
      let method = HTTPMethod(rawValue: binding.method.rawValue.uppercased())
    else { preconditionFailure("\(endpoint.name) declares no route") }
    self.init(method, binding.path, endpoint, .endpoint, sdk: binding.sdkName)
  }

  init(
    _ method: HTTPMethod, _ path: String, _ endpoint: ServiceEndpoint, _ source: Source,
    sdk: String? = nil
  ) {
    self.method = method
    self.path = PathPart.parts(of: path)
    self.endpoint = endpoint
    self.source = source
    sdkName = sdk
    statuses = endpoint.binding?.status.map { [$0] } ?? (endpoint.isLaneWrite ? [201, 200] : [200])
  }

  /// The media type of success.
  var mediaType: String {
    switch source {
    case .endpoint, .description: "application/json"
    case .metrics: "text/plain; version=0.0.4; charset=utf-8"
    case .watch, .events: WatchHub.mediaType
    case .handler: "application/json"
    }
  }

  /// Whether the description has it.
  var isDescribed: Bool { if case .handler = source { false } else { true } }

  /// The path as an OpenAPI template.
  var template: String { "/" + path.map(\.template).joined(separator: "/") }

  /// How long a request waits for a position when it has no `timeout`.
  static let positionMilliseconds = 5_000

  /// For how many milliseconds a request waits for a position, if its client has this patience.
  func patience(milliseconds: Int) -> Int {
    switch endpoint.use {
    case .node, .nodeOrLedger, .ledger: Route.positionMilliseconds
    case .lane, .control, .command: milliseconds
    }
  }

  /// Whether a request may name a position that it must see.
  var takesPosition: Bool { path.first == .literal("v1") }

  /// Whether this path is an instance of another one, with words in the place of names.
  func isPlainer(than other: Route) -> Bool {
    guard path != other.path, path.count == other.path.count else { return false }
    return zip(path, other.path).allSatisfy { own, its in
      switch its {
      case .literal, .rest, .names: own == its
      case .name: true
      }
    }
  }

  /// Whether the path matches; names are not looked at.
  func matches(_ segments: [String]) -> Bool {
    let takesRest =
      switch path.last {
      case .rest, .names: true
      case .literal, .name, nil: false
      }
    guard takesRest ? segments.count >= path.count : segments.count == path.count else {
      return false
    }
    for (index, part) in path.enumerated() {
      if case .literal(let text) = part, text != segments[index] { return false }
    }
    return true
  }

  /// What a path that matches names. Its parts are decoded one by one, so that a slash of a name
  /// may stand as itself or encoded.
  func names(in segments: [String]) -> [String] {
    var names: [String] = []
    for (index, part) in path.enumerated() {
      switch part {
      case .literal: continue
      case .name: names.append(segments[index])
      case .names: names += segments[index...]
      case .rest where index == segments.count - 1: names.append(segments[index])
      // Joining is specialized for arrays only.
      case .rest: names.append(Array(segments[index...]).joined(separator: "/"))
      }
    }
    return names
  }
}

extension ServiceEndpoint {
  /// Who may ask, when the parameters that a request has are known.
  func access(hasToken: @autoclosure () -> Bool, hasParameter: (String) -> Bool) -> Access {
    if case .openOrBearer = access, !hasToken() { return .open }
    guard case .openOrAgent(let parameter) = access else { return access }
    return hasParameter(parameter) ? .agent : .open
  }

  /// Whether it writes to the node's lane.
  var isLaneWrite: Bool { if case .lane = use { true } else { false } }
}
