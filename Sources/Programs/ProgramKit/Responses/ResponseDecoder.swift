package import JSONText

/// A value in a node's response, with its position for error messages.
///
/// Programs decide on typed views, which decode through this. A view ignores fields that it does
/// not know. The command line also talks to nodes of the previous release during a rolling upgrade,
/// so a view reads a field that is new in this one with `field(ifPresent:)`.
package struct ResponseDecoder: Sendable {
  package let json: JSONValue
  private let request: String
  /// The position in the response, such as `members[2].role`; empty for the whole response.
  private var path = ""

  /// `request` completes "the response to".
  package init(_ json: JSONValue, to request: String) {
    self.json = json
    self.request = request
  }

  /// Decodes a field that must be present. It may be null only if `Value` is an optional.
  package func field<Value: ResponseDecodable>(_ key: String, as _: Value.Type = Value.self)
    throws(MalformedResponse) -> Value
  {
    guard let child = try child(key) else {
      throw MalformedResponse(request: request, field: path(of: key), problem: .missing)
    }
    return try Value(from: child)
  }

  /// Decodes a field that the API may omit; `nil` if it is absent or null.
  package func field<Value: ResponseDecodable>(ifPresent key: String) throws(MalformedResponse)
    -> Value?
  {
    guard let child = try child(key) else { return nil }
    return try Value?(from: child)
  }

  /// Returns the result of a conversion of this value, or throws that `expected` was not found.
  package func require<Value>(_ value: Value?, _ expected: @autoclosure () -> String)
    throws(MalformedResponse) -> Value
  {
    guard let value else {
      throw MalformedResponse(request: request, field: path, problem: .expected(expected()))
    }
    return value
  }

  fileprivate func elements() throws(MalformedResponse) -> [ResponseDecoder] {
    try require(json.array, "an array").enumerated().map { nested($1, at: "\(path)[\($0)]") }
  }

  private func child(_ key: String) throws(MalformedResponse) -> ResponseDecoder? {
    _ = try require(json.object, "an object")
    return json[key].map { nested($0, at: path(of: key)) }
  }

  private func path(of key: String) -> String { path.isEmpty ? key : "\(path).\(key)" }

  private func nested(_ json: JSONValue, at path: String) -> ResponseDecoder {
    var decoder = ResponseDecoder(json, to: request)
    decoder.path = path
    return decoder
  }
}

/// A type that can be read from a node's response.
package protocol ResponseDecodable {
  /// Throws if a field is missing or has another type.
  init(from decoder: ResponseDecoder) throws(MalformedResponse)
}

/// The error for a response that does not have the expected form. A retry does not help.
package struct MalformedResponse: Error, Hashable, CustomStringConvertible {
  /// The defect of the field.
  package enum Problem: Hashable, Sendable {
    case missing
    /// The value is not of the described type.
    case expected(String)
  }

  package let request: String
  /// The field's path; empty for the whole response.
  package let field: String
  package let problem: Problem

  package var description: String {
    let response = "the response to \(request)"
    let defect =
      switch problem {
      case .missing: "\(response) lacks \(field)"
      case .expected(let type) where field.isEmpty: "\(response) is not \(type)"
      case .expected(let type): "\(field) in \(response) is not \(type)"
      }
    return "\(defect); check the node's address and version"
  }
}

extension APIClient {
  /// Sends a `GET` request. Decoding is a separate step, so that a caller that tolerates an
  /// unreachable node does not also ignore a malformed response.
  package func read(_ path: String) throws -> ResponseDecoder {
    ResponseDecoder(try get(path), to: "GET \(path)")
  }
}

extension ResponseDecoder: ResponseDecodable {
  package init(from decoder: ResponseDecoder) { self = decoder }
}

extension String: ResponseDecodable {
  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    self = try decoder.require(decoder.json.string, "a string")
  }
}

extension Bool: ResponseDecodable {
  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    self = try decoder.require(decoder.json.bool, "true or false")
  }
}

extension Int64: ResponseDecodable {
  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    self = try decoder.require(decoder.json.integer, "an integer")
  }
}

extension Optional: ResponseDecodable where Wrapped: ResponseDecodable {
  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    self = decoder.json.isNull ? .none : .some(try Wrapped(from: decoder))
  }
}

extension Array: ResponseDecodable where Element: ResponseDecodable {
  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    self = []
    for element in try decoder.elements() { append(try Element(from: element)) }
  }
}

extension ResponseDecodable where Self: CaseIterable {
  /// Decodes the name of a case.
  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    let name = try String(from: decoder)
    self = try decoder.require(
      Self.allCases.first { "\($0)" == name },
      "one of " + Self.allCases.map { "\($0)" }.joined(separator: ", "))
  }
}
