/// Directives, arguments and values.
extension GraphQLValidator {
  mutating func check(_ directives: [Document.Directive], on location: String) {
    var names: Set<String> = []
    for directive in directives where !isOver {
      let name = directive.name
      guard let known = GraphQLIntrospection.directives.first(where: { $0.name == name }) else {
        report("Unknown directive '@\(name)'.", directive.place)
        for argument in directive.arguments { use(argument.value) }
        continue
      }
      if !known.locations.contains(location) {
        let place = location.lowercased().replacing("_", with: " ")
        report("Directive '@\(name)' may not be used on \(place).", directive.place)
      }
      if !names.insert(name).inserted {
        report("The directive '@\(name)' can only be used once at this location.", directive.place)
      }
      check(
        directive.arguments, known.arguments, of: "directive '@\(name)'", "@\(name)",
        directive.place)
    }
  }

  mutating func check(
    _ arguments: [Document.Argument], _ inputs: [GraphQLInput], of owner: String, _ name: String,
    _ place: GraphQLPlace
  ) {
    var names: Set<String> = []
    for argument in arguments where !isOver {
      if !names.insert(argument.name).inserted {
        report("There can be only one argument named '\(argument.name)'.", argument.place)
      }
      if let input = inputs.first(where: { $0.name == argument.name }) {
        check(argument.value, as: input.type, hasFallback: input.fallback != nil)
      } else {
        let hint = hint(for: argument.name, at: argument.place, among: inputs.map(\.name))
        report("Unknown argument '\(argument.name)' on \(owner)." + hint, argument.place)
        use(argument.value)
      }
    }
    for input in inputs where input.isNeeded && !names.contains(input.name) {
      report(
        "Argument '\(name)(\(input.name):)' of type '\(input.type)' is required, but it"
          + " was not provided.", place)
    }
  }

  mutating func check(
    _ value: Document.Literal, as type: GraphQLTypeReference, hasFallback: Bool = false
  ) {
    guard spend(\.valueCount, GraphQLValidator.valuesMax, "values", at: value.place) else { return }
    switch (value.form, type) {
    case (.variable(let name), _): use(name, at: value.place, as: type, hasFallback: hasFallback)
    case (.null, .required):
      report("Expected value of non-null type '\(type)' not to be null.", value.place)
    case (_, .required(let inner)): check(value, as: inner)
    case (.null, _): break
    case (.list(let elements), .list(let inner)):
      for element in elements { check(element, as: inner) }
    case (_, .list(let inner)): check(value, as: inner)
    case (_, .named(let name)):
      switch schema[name]?.kind {
      case .input(let inputs)?: checkObject(value, inputs, name)
      case .words(let words)?: checkWord(value, words, name)
      case .scalar?: checkScalar(value, name)
      case .object?, nil: preconditionFailure("\(name) is no type of inputs (G1)")
      }
    }
  }

  private mutating func checkObject(
    _ value: Document.Literal, _ inputs: [GraphQLInput], _ type: String
  ) {
    guard case .object(let members) = value.form else {
      report("Expected value of type '\(type)' to be an object, found: \(value).", value.place)
      use(value)
      return
    }
    var names: Set<String> = []
    for member in members where !isOver {
      if !names.insert(member.name).inserted {
        report("There can be only one input field named '\(member.name)'.", member.place)
      }
      if let input = inputs.first(where: { $0.name == member.name }) {
        check(member.value, as: input.type, hasFallback: input.fallback != nil)
        continue
      }
      let hint = hint(for: member.name, at: member.place, among: inputs.map(\.name))
      let found = hint.isEmpty ? ", found" : ".\(hint) Found"
      report(
        "Expected value of type '\(type)' not to include unknown field '\(member.name)'\(found):"
          + " \(value).", member.place)
      use(member.value)
    }
    for input in inputs where input.isNeeded && !names.contains(input.name) {
      report(
        "Expected value of type '\(type)' to include required field '\(input.name)', found:"
          + " \(value).", value.place)
    }
  }

  private mutating func checkWord(_ value: Document.Literal, _ words: [String], _ type: String) {
    guard case .word(let word) = value.form else {
      report("Enum '\(type)' cannot represent non-enum value: \(value).", value.place)
      use(value)
      return
    }
    guard !words.contains(word) else { return }
    let hint = hint(for: word, at: value.place, among: words, as: "the enum value ")
    report("Value '\(word)' does not exist in '\(type)' enum." + hint, value.place)
  }

  private mutating func checkScalar(_ value: Document.Literal, _ type: String) {
    let wanted: String
    switch (type, value.form) {
    case ("Int", .integer(let text)):
      guard Int32(text) == nil else { return }
      wanted = "non 32-bit signed integer"
    case ("Int", _): wanted = "non-integer"
    case ("Float", .integer), ("Float", .float), ("String", .string), ("Boolean", .bool),
      ("ID", .string), ("ID", .integer):
      return
    case ("Float", _): wanted = "non numeric"
    case ("String", _): wanted = "a non string"
    case ("Boolean", _): wanted = "a non boolean"
    case ("ID", _): wanted = "a non-string and non-integer"
    default:
      // Who defined the scalar looks at its values.
      use(value)
      return
    }
    report("\(type) cannot represent \(wanted) value: \(value)", value.place)
    use(value)
  }

  // MARK: Variables

  /// Notes the variables in a value whose type is not known.
  private mutating func use(_ value: Document.Literal) {
    guard spend(\.valueCount, GraphQLValidator.valuesMax, "values", at: value.place) else { return }
    switch value.form {
    case .variable(let name): use(name, at: value.place, as: nil, hasFallback: false)
    case .list(let elements): for element in elements { use(element) }
    case .object(let members):
      var names: Set<String> = []
      for member in members where !isOver {
        if !names.insert(member.name).inserted {
          report("There can be only one input field named '\(member.name)'.", member.place)
        }
        use(member.value)
      }
    case .null, .bool, .integer, .float, .string, .word: break
    }
  }

  private mutating func use(
    _ name: String, at place: GraphQLPlace, as type: GraphQLTypeReference?, hasFallback: Bool
  ) {
    used.insert(name)
    guard let variable = variables[name] else {
      report("Variable '$\(name)' is not defined\(inOperation("by")).", place)
      return
    }
    guard let type, schema[variable.type.name] != nil else { return }
    var wanted = type
    if type.isRequired, !variable.type.isRequired {
      var isNull = variable.fallback == nil
      if case .null? = variable.fallback?.form { isNull = true }
      // Something stands in for null.
      if hasFallback || !isNull { wanted = type.orNull }
    }
    if !variable.type.fits(wanted) {
      report(
        "Variable '$\(name)' of type '\(variable.type)' used in position expecting type '\(type)'.",
        place)
    }
  }
}
