/// Directives, arguments and values.
extension GraphQLValidator {
  mutating func check(_ directives: [Document.Directive], on site: String) {
    var names: Set<String> = []
    for directive in directives where !isStopped {
      let name = directive.name
      guard let definition = GraphQLIntrospection.directives.first(where: { $0.name == name })
      else {
        report("Unknown directive '@\(name)'.", directive.location)
        for argument in directive.arguments { recordUsage(argument.value) }
        continue
      }
      if !definition.locations.contains(site) {
        let location = site.lowercased().replacing("_", with: " ")
        report("Directive '@\(name)' may not be used on \(location).", directive.location)
      }
      if !names.insert(name).inserted {
        report(
          "The directive '@\(name)' can only be used once at this location.", directive.location)
      }
      check(
        directive.arguments, definition.arguments, of: "directive '@\(name)'", "@\(name)",
        directive.location)
    }
  }

  mutating func check(
    _ arguments: [Document.Argument], _ inputs: [GraphQLInput], of owner: String, _ name: String,
    _ location: GraphQLLocation
  ) {
    var names: Set<String> = []
    for argument in arguments where !isStopped {
      if !names.insert(argument.name).inserted {
        report("There can be only one argument named '\(argument.name)'.", argument.location)
      }
      if let input = inputs.first(where: { $0.name == argument.name }) {
        check(argument.value, as: input.type, hasDefault: input.defaultValue != nil)
      } else {
        let hint = hint(for: argument.name, at: argument.location, among: inputs.map(\.name))
        report("Unknown argument '\(argument.name)' on \(owner)." + hint, argument.location)
        recordUsage(argument.value)
      }
    }
    for input in inputs where input.isRequired && !names.contains(input.name) {
      report(
        "Argument '\(name)(\(input.name):)' of type '\(input.type)' is required, but it"
          + " was not provided.", location)
    }
  }

  mutating func check(
    _ value: Document.Literal, as type: GraphQLTypeReference, hasDefault: Bool = false
  ) {
    guard charge(\.valueCount, GraphQLValidator.valuesMax, "values", at: value.location) else {
      return
    }
    switch (value.form, type) {
    case (.variable(let name), _):
      recordUsage(name, at: value.location, as: type, hasDefault: hasDefault)
    case (.null, .required):
      report("Expected value of non-null type '\(type)' not to be null.", value.location)
    case (_, .required(let inner)): check(value, as: inner)
    case (.null, _): break
    case (.list(let elements), .list(let inner)):
      for element in elements { check(element, as: inner) }
    case (_, .list(let inner)): check(value, as: inner)
    case (_, .named(let name)):
      switch schema[name]?.kind {
      case .input(let inputs)?: checkObject(value, inputs, name)
      case .enumeration(let cases)?: checkEnum(value, cases, name)
      case .scalar?: checkScalar(value, name)
      case .object?, nil: preconditionFailure("\(name) is not an input type (G1)")
      }
    }
  }

  private mutating func checkObject(
    _ value: Document.Literal, _ inputs: [GraphQLInput], _ type: String
  ) {
    guard case .object(let fields) = value.form else {
      report("Expected value of type '\(type)' to be an object, found: \(value).", value.location)
      recordUsage(value)
      return
    }
    var names: Set<String> = []
    for field in fields where !isStopped {
      if !names.insert(field.name).inserted {
        report("There can be only one input field named '\(field.name)'.", field.location)
      }
      if let input = inputs.first(where: { $0.name == field.name }) {
        check(field.value, as: input.type, hasDefault: input.defaultValue != nil)
        continue
      }
      let hint = hint(for: field.name, at: field.location, among: inputs.map(\.name))
      let found = hint.isEmpty ? ", found" : ".\(hint) Found"
      report(
        "Expected value of type '\(type)' not to include unknown field '\(field.name)'\(found):"
          + " \(value).", field.location)
      recordUsage(field.value)
    }
    for input in inputs where input.isRequired && !names.contains(input.name) {
      report(
        "Expected value of type '\(type)' to include required field '\(input.name)', found:"
          + " \(value).", value.location)
    }
  }

  private mutating func checkEnum(_ value: Document.Literal, _ cases: [String], _ type: String) {
    guard case .enumValue(let name) = value.form else {
      report("Enum '\(type)' cannot represent non-enum value: \(value).", value.location)
      recordUsage(value)
      return
    }
    guard !cases.contains(name) else { return }
    let hint = hint(for: name, at: value.location, among: cases, as: "the enum value ")
    report("Value '\(name)' does not exist in '\(type)' enum." + hint, value.location)
  }

  private mutating func checkScalar(_ value: Document.Literal, _ type: String) {
    let mismatch: String
    switch (type, value.form) {
    case ("Int", .integer(let text)):
      guard Int32(text) == nil else { return }
      mismatch = "non 32-bit signed integer"
    case ("Int", _): mismatch = "non-integer"
    case ("Float", .integer), ("Float", .float), ("String", .string), ("Boolean", .bool),
      ("ID", .string), ("ID", .integer):
      return
    case ("Float", _): mismatch = "non numeric"
    case ("String", _): mismatch = "a non string"
    case ("Boolean", _): mismatch = "a non boolean"
    case ("ID", _): mismatch = "a non-string and non-integer"
    default:
      // The resolver validates the values of a custom scalar.
      recordUsage(value)
      return
    }
    report("\(type) cannot represent \(mismatch) value: \(value)", value.location)
    recordUsage(value)
  }

  // MARK: Variables

  /// Records the variables used in a value of unknown type.
  private mutating func recordUsage(_ value: Document.Literal) {
    guard charge(\.valueCount, GraphQLValidator.valuesMax, "values", at: value.location) else {
      return
    }
    switch value.form {
    case .variable(let name): recordUsage(name, at: value.location, as: nil, hasDefault: false)
    case .list(let elements): for element in elements { recordUsage(element) }
    case .object(let fields):
      var names: Set<String> = []
      for field in fields where !isStopped {
        if !names.insert(field.name).inserted {
          report("There can be only one input field named '\(field.name)'.", field.location)
        }
        recordUsage(field.value)
      }
    case .null, .bool, .integer, .float, .string, .enumValue: break
    }
  }

  private mutating func recordUsage(
    _ name: String, at location: GraphQLLocation, as type: GraphQLTypeReference?, hasDefault: Bool
  ) {
    usedVariables.insert(name)
    guard let variable = variables[name] else {
      report("Variable '$\(name)' is not defined\(inOperation("by")).", location)
      return
    }
    guard let type, schema[variable.type.name] != nil else { return }
    var expected = type
    if type.isRequired, !variable.type.isRequired {
      var isNull = variable.defaultValue == nil
      if case .null? = variable.defaultValue?.form { isNull = true }
      // A default allows a nullable variable in a non-null position.
      if hasDefault || !isNull { expected = type.nullable }
    }
    if !variable.type.isAssignable(expected) {
      report(
        "Variable '$\(name)' of type '\(variable.type)' used in position expecting type '\(type)'.",
        location)
    }
  }
}
