package import JSONText
internal import Primitives

/// The fields of one JSON object in a configuration file, consumed by key.
///
/// Any field left over is unknown, so a misspelled key is rejected instead of ignored.
/// Numbers and Booleans may be quoted, and keywords may be in any case.
package struct JSONFields {
  /// The file's path.
  package let source: String
  private let prefix: String
  private var remaining: [JSONMember]
  private var knownKeys: [String] = []

  /// Parses a file's content, which must be one object.
  package init(parsing bytes: [UInt8], source: String) throws {
    let value: JSONValue
    do {
      value = try JSONValue.parse(HandwrittenJSON.strict(bytes))
    } catch {
      throw ConfigurationError(source: source, reason: "not valid JSON: \(error)")
    }
    try self.init(value, source: source, prefix: "")
  }

  private init(_ value: JSONValue, source: String, prefix: String) throws {
    guard case .object(let remaining) = value else {
      let key = String(prefix.dropLast())
      throw ConfigurationError(source: source, key: key, reason: "expected an object {…}")
    }
    self.source = source
    self.prefix = prefix
    self.remaining = remaining
  }

  /// Reads a string; `nil` if the key is absent.
  package mutating func optionalText(_ key: String) throws -> String? {
    guard let value = take(key) else { return nil }
    guard let text = value.string else { throw refusal(key, value, "expected a string") }
    return text
  }

  /// Reads a required string.
  package mutating func text(_ key: String) throws -> String {
    guard let text = try optionalText(key) else { throw missing(key) }
    return text
  }

  /// Reads one of several words; `nil` if the key is absent.
  mutating func optionalKeyword(_ key: String) throws -> String? {
    try optionalText(key)?.trimmed.lowercased()
  }

  /// Reads a number or a Boolean, without any quotes; other values are returned as they are.
  package mutating func optionalScalar(_ key: String) -> JSONValue? {
    take(key).map { value in
      // The caller rejects a string that is no scalar.
      switch try? JSONValue.parse(Array((value.string ?? "").lowercased().utf8)) {
      case let scalar? where scalar.string == nil && !scalar.isNull: scalar
      default: value
      }
    }
  }

  /// Reads an integer in `range`; `nil` if the key is absent.
  package mutating func optionalInteger(_ key: String, in range: ClosedRange<Int>) throws -> Int? {
    guard let value = optionalScalar(key) else { return nil }
    guard let number = value.integer ?? value.fixedPoint(scale: 0), range.contains(Int(number))
    else {
      throw refusal(
        key, value, "expected an integer from \(range.lowerBound) to \(range.upperBound)")
    }
    return Int(number)
  }

  /// Reads a required integer in `range`.
  mutating func integer(_ key: String, in range: ClosedRange<Int>) throws -> Int {
    guard let number = try optionalInteger(key, in: range) else { throw missing(key) }
    return number
  }

  /// Reads a Boolean; `nil` if the key is absent.
  package mutating func optionalFlag(_ key: String) throws -> Bool? {
    guard let value = optionalScalar(key) else { return nil }
    guard case .bool(let flag) = value else {
      throw refusal(key, value, "expected true or false")
    }
    return flag
  }

  /// Reads any value; `nil` when the key is absent.
  package mutating func optionalValue(_ key: String) -> JSONValue? { take(key) }

  /// Reads a required address.
  mutating func address(_ key: String) throws -> NetworkAddress {
    try address(try text(key), key)
  }

  /// Parses a list of strings; `nil` when the key is absent. `expectation` describes an element.
  mutating func optionalList<Element>(
    _ key: String, count: ClosedRange<Int>, of plural: String, _ expectation: String,
    parse: (String) -> Element?
  ) throws -> [Element]? {
    guard let value = take(key) else { return nil }
    guard let elements = value.array, count.contains(elements.count) else {
      let lowerBound = count.lowerBound == 0 ? "up" : "\(count.lowerBound)"
      throw refusal(key, value, "expected a list of \(lowerBound) to \(count.upperBound) \(plural)")
    }
    return try elements.enumerated().map { index, element in
      guard let parsed = element.string.flatMap(parse) else {
        throw refusal("\(key)[\(index)]", element, expectation)
      }
      return parsed
    }
  }

  /// Reads a list of addresses.
  mutating func addresses(_ key: String, countMax: Int) throws -> [NetworkAddress] {
    let list = try optionalList(
      key, count: 1...countMax, of: "addresses", NetworkAddress.expectation,
      parse: NetworkAddress.init)
    guard let list else { throw missing(key) }
    return list
  }

  /// Reads a list of hosts with ports, which may be empty; `nil` when the key is absent.
  mutating func optionalSeeds(_ key: String) throws -> [SeedAddress]? {
    try optionalList(
      key, count: 0...SeedAddress.countMax, of: "hosts with ports", SeedAddress.expectation,
      parse: SeedAddress.init)
  }

  /// Reads a list of hosts and networks, which may be empty; `nil` when the key is absent.
  mutating func optionalHosts(_ key: String) throws -> [String]? {
    try optionalList(
      key, count: 0...EgressPolicy.countMax, of: "hosts and networks",
      "expected a lowercase host name, an address or a network, such as hooks.internal, "
        + "192.0.2.7 or 10.0.0.0/8"
    ) { EgressPolicy(allowing: [$0]) == nil ? nil : $0 }
  }

  /// Reads a list of labels; `nil` if the key is absent.
  mutating func optionalLabels(_ key: String) throws -> [String]? {
    guard let value = take(key) else { return nil }
    let labels = (value.array ?? []).compactMap(\.string)
    guard labels.count == value.array?.count, labels.count <= 8,
      labels.allSatisfy({
        (1...31).contains($0.utf8.count) && $0.utf8.allSatisfy(\.isPortableNameByte)
      })
    else {
      throw refusal(
        key, value,
        "expected a list of up to 8 words of ASCII letters, digits, '.', '-' and '_'")
    }
    return labels
  }

  /// Reads a nested object; `nil` if the key is absent.
  package mutating func optionalObject(_ key: String) throws -> JSONFields? {
    guard let value = take(key) else { return nil }
    return try JSONFields(value, source: source, prefix: "\(prefix)\(key).")
  }

  /// Reads a required nested object.
  package mutating func object(_ key: String) throws -> JSONFields {
    guard let fields = try optionalObject(key) else { throw missing(key) }
    return fields
  }

  /// Reads a list of objects.
  package mutating func objects(_ key: String, count: ClosedRange<Int>) throws -> [JSONFields] {
    guard let value = take(key) else { throw missing(key) }
    guard let elements = value.array, count.contains(elements.count) else {
      throw refusal(key, value, "expected a list of \(count.lowerBound) to \(count.upperBound)")
    }
    return try elements.enumerated().map { index, element in
      try JSONFields(element, source: source, prefix: "\(prefix)\(key)[\(index)].")
    }
  }

  /// Throws if any field has not been consumed.
  package func expectNoMore() throws {
    guard let field = remaining.first else { return }
    throw ConfigurationError(
      source: source, key: prefix + field.key,
      reason: "unknown key; valid keys are \(knownKeys.sorted().joined(separator: ", "))")
  }

  /// Returns the error for an invalid value.
  package func refusal(_ key: String, _ value: JSONValue, _ reason: String) -> ConfigurationError {
    var writer = JSONWriter()
    writer.value(value)
    var text = String(decoding: writer.bytes, as: UTF8.self)
    if text.count > 80 { text = "\(text.prefix(80))…" }
    return ConfigurationError(source: source, key: prefix + key, value: text, reason: reason)
  }

  /// Returns the error for an invalid string.
  package func refusal(_ key: String, _ text: String, _ reason: String) -> ConfigurationError {
    refusal(key, .string(text), reason)
  }

  func missing(_ key: String) -> ConfigurationError {
    ConfigurationError(source: source, key: prefix + key, reason: "the key is missing")
  }

  private func address(_ text: String, _ key: String) throws -> NetworkAddress {
    guard let address = NetworkAddress(text) else {
      throw refusal(key, text, NetworkAddress.expectation)
    }
    return address
  }

  private mutating func take(_ key: String) -> JSONValue? {
    knownKeys.append(key)
    guard let index = remaining.firstIndex(where: { $0.key == key }) else { return nil }
    return remaining.remove(at: index).value
  }
}
