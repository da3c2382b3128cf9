internal import JSONText

/// Makes values of what a client wrote, in its document and beside it (GraphQL, September 2025,
/// sections 3 and 6.1.2). The document has been found valid.
///
/// What is left out stays out: whoever gets the values knows what stands in.
struct GraphQLArguments {
  private typealias Document = GraphQLDocument

  private let schema: GraphQLSchema
  private var variables: [String: JSONValue] = [:]

  /// Reads the variables of an operation.
  init(
    _ operation: GraphQLDocument.Operation, _ given: JSONValue?, _ schema: GraphQLSchema
  ) throws(GraphQLError) {
    self.schema = schema
    // There may be many of both.
    let names = Set(operation.variables.map(\.name))
    var values: [String: JSONValue] = [:]
    for member in given?.object ?? [] where names.contains(member.key) {
      values[member.key] = member.value
    }
    for variable in operation.variables {
      if let value = values[variable.name] {
        do throws(Fault) {
          variables[variable.name] = try read(value, as: variable.type)
        } catch {
          let path = error.path.isEmpty ? "" : " at \(error.path.reversed().joined(separator: "."))"
          throw GraphQLError(
            "Variable '$\(variable.name)' has invalid value\(path): \(error.message)",
            at: variable.place)
        }
      } else if let fallback = variable.fallback {
        variables[variable.name] = try value(of: fallback, as: variable.type)
      } else if variable.type.isRequired {
        throw GraphQLError(
          "Variable '$\(variable.name)' of required type '\(variable.type)' was not provided.",
          at: variable.place)
      }
    }
  }

  // MARK: Literals

  /// Gives the arguments that a field or directive has, in their order.
  func values(
    of arguments: [GraphQLDocument.Argument], for inputs: [GraphQLInput]
  ) throws(GraphQLError) -> [JSONMember] {
    var members: [JSONMember] = []
    for argument in arguments {
      guard let input = inputs.first(where: { $0.name == argument.name }) else { continue }
      if let value = try value(of: argument.value, as: input.type) {
        members.append(JSONMember(key: argument.name, value: value))
      }
    }
    return members
  }

  /// The value of a literal; `nil` when it is a variable that was left out.
  private func value(
    of literal: Document.Literal, as type: GraphQLTypeReference
  ) throws(GraphQLError) -> JSONValue? {
    switch (literal.form, type) {
    case (.variable(let name), _):
      // Something stood in for null when the document was judged, and not now.
      if type.isRequired, variables[name]?.isNull == true {
        throw GraphQLError(
          "Expected variable '$\(name)' provided to non-null type '\(type)' not to be null.",
          at: literal.place)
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
    case (.object(let members), .named(let name)):
      if case .input(let inputs)? = schema[name]?.kind {
        return .object(try values(of: members, for: inputs))
      }
      return .object(
        try values(of: members, for: members.map { GraphQLInput($0.name, type) }))
    case (.integer(let text), .named("ID")): return .string(text)
    case (.integer(let text), _), (.float(let text), _):
      var limits = JSONLimits()
      limits.numberBytesMax = GraphQLParser.bytesMax
      // Numbers are written as in JSON.
      return (try? JSONValue.parse(Array(text.utf8), limits: limits)) ?? .null
    case (.string(let text), _), (.word(let text), _): return .string(text)
    case (.bool(let truth), _): return .bool(truth)
    }
  }

  // MARK: Variables

  /// What is wrong with a variable's value, and the keys that lead there, the innermost first.
  private struct Fault: Error {
    var message: String
    var path: [String] = []

    func inside(_ key: String) -> Fault { Fault(message: message, path: path + [key]) }
  }

  private func read(
    _ value: JSONValue, as type: GraphQLTypeReference
  ) throws(Fault) -> JSONValue {
    switch type {
    case .required(let inner):
      guard !value.isNull else {
        throw Fault(message: "Expected value of non-null type '\(type)' not to be null.")
      }
      return try read(value, as: inner)
    case .list, .named: if value.isNull { return value }
    }
    guard case .list(let inner) = type else { return try read(value, asNamed: type.name) }
    guard case .array(let elements) = value else { return .array([try read(value, as: inner)]) }
    var values: [JSONValue] = []
    for (index, element) in elements.enumerated() {
      do throws(Fault) { values.append(try read(element, as: inner)) } catch {
        throw error.inside("\(index)")
      }
    }
    return .array(values)
  }

  private func read(_ value: JSONValue, asNamed name: String) throws(Fault) -> JSONValue {
    switch schema[name]?.kind {
    case .input(let inputs)?: return try read(value, inputs, name)
    case .words(let words)?:
      guard let word = value.string, words.contains(word) else {
        throw Fault(
          message: "Value \(shown(value)) does not exist in '\(name)' enum: it has"
            + " \(words.joined(separator: ", ")).")
      }
      return value
    case .scalar?, .object?, nil: return try read(value, asScalar: name)
    }
  }

  private func read(
    _ value: JSONValue, _ inputs: [GraphQLInput], _ name: String
  ) throws(Fault) -> JSONValue {
    guard case .object(let members) = value else {
      throw Fault(message: "Expected value of type '\(name)' to be an object.")
    }
    var read: [JSONMember] = []
    for member in members {
      guard let input = inputs.first(where: { $0.name == member.key }) else {
        let hint = GraphQLHint.text(for: member.key, among: inputs.map(\.name))
        throw Fault(
          message: "Expected value of type '\(name)' not to include unknown field"
            + " '\(member.key)'." + hint)
      }
      do throws(Fault) {
        read.append(JSONMember(key: input.name, value: try self.read(member.value, as: input.type)))
      } catch {
        throw error.inside(input.name)
      }
    }
    for input in inputs where input.isNeeded && value[input.name] == nil {
      throw Fault(
        message: "Expected value of type '\(name)' to include required field '\(input.name)'.")
    }
    return .object(read)
  }

  private func read(_ value: JSONValue, asScalar name: String) throws(Fault) -> JSONValue {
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
    throw Fault(message: "\(name) cannot represent value: \(shown(value))")
  }

  private func shown(_ value: JSONValue) -> String {
    String(String(decoding: value.compact, as: UTF8.self).unicodeScalars.prefix(100))
  }
}
