internal import JSONText

/// Input coercion for the literals and variables of a validated document (GraphQL, September 2025,
/// sections 3 and 6.1.2).
///
/// Omitted arguments stay omitted: the resolver applies their defaults.
struct GraphQLArguments {
  private typealias Document = GraphQLDocument

  private let schema: GraphQLSchema
  private var variables: [String: JSONValue] = [:]

  /// Coerces the variables of an operation.
  init(
    _ operation: GraphQLDocument.Operation, _ provided: JSONValue?, _ schema: GraphQLSchema
  ) throws(GraphQLError) {
    self.schema = schema
    // Avoids a quadratic search: there may be many declared and many provided variables.
    let names = Set(operation.variables.map(\.name))
    var values: [String: JSONValue] = [:]
    for field in provided?.object ?? [] where names.contains(field.key) {
      values[field.key] = field.value
    }
    for variable in operation.variables {
      if let value = values[variable.name] {
        do throws(CoercionError) {
          variables[variable.name] = try read(value, as: variable.type)
        } catch {
          let path = error.path.isEmpty ? "" : " at \(error.path.reversed().joined(separator: "."))"
          throw GraphQLError(
            "Variable '$\(variable.name)' has invalid value\(path): \(error.message)",
            at: variable.location)
        }
      } else if let defaultValue = variable.defaultValue {
        variables[variable.name] = try value(of: defaultValue, as: variable.type)
      } else if variable.type.isRequired {
        throw GraphQLError(
          "Variable '$\(variable.name)' of required type '\(variable.type)' was not provided.",
          at: variable.location)
      }
    }
  }

  // MARK: Literals

  /// Returns the coerced arguments of a field or directive, in order.
  func values(
    of arguments: [GraphQLDocument.Argument], for inputs: [GraphQLInput]
  ) throws(GraphQLError) -> [JSONMember] {
    var fields: [JSONMember] = []
    for argument in arguments {
      guard let input = inputs.first(where: { $0.name == argument.name }) else { continue }
      if let value = try value(of: argument.value, as: input.type) {
        fields.append(JSONMember(key: argument.name, value: value))
      }
    }
    return fields
  }

  /// Returns the value of a literal; `nil` for an omitted variable.
  private func value(
    of literal: Document.Literal, as type: GraphQLTypeReference
  ) throws(GraphQLError) -> JSONValue? {
    switch (literal.form, type) {
    case (.variable(let name), _):
      // Validation allowed this variable because of a default, which an explicit null overrides.
      if type.isRequired, variables[name]?.isNull == true {
        throw GraphQLError(
          "Expected variable '$\(name)' provided to non-null type '\(type)' not to be null.",
          at: literal.location)
      }
      return variables[name]
    case (_, .required(let inner)): return try value(of: literal, as: inner)
    case (.null, _): return .null
    case (.list(let elements), _):
      var inner = type
      if case .list(let element) = type { inner = element }
      var values: [JSONValue] = []
      for element in elements { values.append(try value(of: element, as: inner) ?? .null) }
      return .array(values)
    case (_, .list(let inner)): return try value(of: literal, as: inner).map { .array([$0]) }
    case (.object(let fields), .named(let name)):
      if case .input(let inputs)? = schema[name]?.kind {
        return .object(try values(of: fields, for: inputs))
      }
      return .object(
        try values(of: fields, for: fields.map { GraphQLInput($0.name, type) }))
    case (.integer(let text), .named("ID")): return .string(text)
    case (.integer(let text), _), (.float(let text), _):
      var limits = JSONLimits()
      limits.numberBytesMax = GraphQLParser.bytesMax
      // Numbers are written as in JSON.
      return (try? JSONValue.parse(Array(text.utf8), limits: limits)) ?? .null
    case (.string(let text), _), (.enumValue(let text), _): return .string(text)
    case (.bool(let flag), _): return .bool(flag)
    }
  }

  // MARK: Variables

  /// An invalid variable value, with its key path, innermost key first.
  private struct CoercionError: Error {
    var message: String
    var path: [String] = []

    func nested(_ key: String) -> CoercionError {
      CoercionError(message: message, path: path + [key])
    }
  }

  private func read(
    _ value: JSONValue, as type: GraphQLTypeReference
  ) throws(CoercionError) -> JSONValue {
    switch type {
    case .required(let inner):
      guard !value.isNull else {
        throw CoercionError(message: "Expected value of non-null type '\(type)' not to be null.")
      }
      return try read(value, as: inner)
    case .list, .named: if value.isNull { return value }
    }
    guard case .list(let inner) = type else { return try read(value, asNamed: type.name) }
    guard case .array(let elements) = value else { return .array([try read(value, as: inner)]) }
    var values: [JSONValue] = []
    for (index, element) in elements.enumerated() {
      do throws(CoercionError) { values.append(try read(element, as: inner)) } catch {
        throw error.nested("\(index)")
      }
    }
    return .array(values)
  }

  private func read(_ value: JSONValue, asNamed name: String) throws(CoercionError) -> JSONValue {
    switch schema[name]?.kind {
    case .input(let inputs)?: return try read(value, inputs, name)
    case .enumeration(let cases)?:
      guard let text = value.string, cases.contains(text) else {
        throw CoercionError(
          message: "Value \(excerpt(value)) does not exist in '\(name)' enum: it has"
            + " \(cases.joined(separator: ", ")).")
      }
      return value
    case .scalar?, .object?, nil: return try read(value, asScalar: name)
    }
  }

  private func read(
    _ value: JSONValue, _ inputs: [GraphQLInput], _ name: String
  ) throws(CoercionError) -> JSONValue {
    guard case .object(let fields) = value else {
      throw CoercionError(message: "Expected value of type '\(name)' to be an object.")
    }
    var read: [JSONMember] = []
    for field in fields {
      guard let input = inputs.first(where: { $0.name == field.key }) else {
        let hint = GraphQLHint.text(for: field.key, among: inputs.map(\.name))
        throw CoercionError(
          message: "Expected value of type '\(name)' not to include unknown field"
            + " '\(field.key)'." + hint)
      }
      do throws(CoercionError) {
        read.append(JSONMember(key: input.name, value: try self.read(field.value, as: input.type)))
      } catch {
        throw error.nested(input.name)
      }
    }
    for input in inputs where input.isRequired && value[input.name] == nil {
      throw CoercionError(
        message: "Expected value of type '\(name)' to include required field '\(input.name)'.")
    }
    return .object(read)
  }

  private func read(_ value: JSONValue, asScalar name: String) throws(CoercionError) -> JSONValue {
    switch (name, value) {
    case ("Int", .integer), ("Int", .decimal):
      guard let number = value.fixedPoint(scale: 0), Int32(exactly: number) != nil else { break }
      return .integer(number)
    case ("Float", .integer), ("Float", .decimal), ("String", .string), ("Boolean", .bool),
      ("ID", .string):
      return value
    case ("ID", .integer(let number)): return .string("\(number)")
    case ("Int", _), ("Float", _), ("String", _), ("Boolean", _), ("ID", _): break
    default: return value
    }
    throw CoercionError(message: "\(name) cannot represent value: \(excerpt(value))")
  }

  private func excerpt(_ value: JSONValue) -> String {
    String(String(decoding: value.compact, as: UTF8.self).unicodeScalars.prefix(100))
  }
}
