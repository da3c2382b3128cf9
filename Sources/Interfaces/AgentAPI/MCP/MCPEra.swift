internal import HTTPServer
internal import JSONText
internal import Primitives

/// The generations of the Model Context Protocol.
///
/// First-generation clients start with a handshake and then send its version in a header;
/// second-generation requests are self-contained. This server keeps no session state for either, so
/// any node can serve any request.
enum MCPEra {
  /// From 2024-11-05 to 2025-11-25.
  case handshake
  /// From 2026-07-28 on.
  case stateless

  /// The versions that open with a handshake, the newest first.
  static let handshakeVersions = ["2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"]
  /// The versions without a handshake.
  static let statelessVersions = ["2026-07-28"]

  /// The `_meta` fields that every stateless request must have.
  private static let versionKey = "io.modelcontextprotocol/protocolVersion"
  private static let capabilitiesKey = "io.modelcontextprotocol/clientCapabilities"
  private static let versionHeader = "MCP-Protocol-Version"

  /// Detects the generation of a request.
  init(of method: String, _ parameters: JSONValue, _ headers: HTTPHeaders) {
    if method == "initialize" {
      self = .handshake
    } else if let version = headers[MCPEra.versionHeader] {
      self = MCPEra.handshakeVersions.contains(version) ? .handshake : .stateless
    } else {
      self = parameters["_meta"]?[MCPEra.versionKey] == nil ? .handshake : .stateless
    }
  }

  /// Validates a stateless request: its required fields, matching headers and version, in this
  /// order.
  static func check(
    _ method: String, _ parameters: JSONValue, _ headers: HTTPHeaders
  ) throws(MCPError) {
    for key in [versionKey, capabilitiesKey] where parameters["_meta"]?[key] == nil {
      throw MCPError(.invalidParameters, "params._meta lacks \(key)")
    }
    let version = parameters["_meta"]?[versionKey]?.string
    try compare(headers, versionHeader, with: version)
    try compare(headers, "Mcp-Method", with: method)
    let target: JSONValue? =
      switch method {
      case "tools/call", "prompts/get": parameters["name"]
      case "resources/read": parameters["uri"]
      default: nil
      }
    if let target { try compare(headers, "Mcp-Name", with: target.string) }
    guard let version, statelessVersions.contains(version) else {
      var fault = MCPError(.unsupportedVersion, "Unsupported protocol version")
      fault.data = [
        "supported": .strings(statelessVersions + handshakeVersions), "requested": .text(version),
      ]
      throw fault
    }
  }

  /// Requires a header to match the body, since proxies inspect only the headers.
  private static func compare(
    _ headers: HTTPHeaders, _ name: String, with expected: String?
  ) throws(MCPError) {
    guard !headers.isRepeated(name), let expected, let header = headers[name],
      let value = decoded(header), value.utf8.elementsEqual(expected.utf8)
    else {
      throw MCPError(.headerMismatch, "the \(name) header must appear once and match the body")
    }
  }

  /// Decodes a header value; non-ASCII values are sent as `=?base64?…?=`.
  private static func decoded(_ value: String) -> String? {
    guard value.hasPrefix("=?base64?"), value.hasSuffix("?="), value.utf8.count >= 11 else {
      return value
    }
    let text = String(value.dropFirst(9).dropLast(2))
    return Base64.bytes(text).flatMap { String(validating: $0, as: UTF8.self) }
  }
}
