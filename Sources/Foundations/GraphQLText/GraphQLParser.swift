/// A parser for executable documents (GraphQL, September 2025, section 2): operations and
/// fragments. It rejects type system definitions.
package struct GraphQLParser {
  private typealias Document = GraphQLDocument

  /// The maximum size of a document.
  package static let bytesMax = 65_536
  /// The maximum number of tokens in a document.
  package static let tokensMax = 4_000
  /// The maximum nesting depth of braces and brackets.
  package static let nestingMax = 32

  private var lexer: GraphQLLexer
  private var token: GraphQLToken
  private var tokenCount = 0
  private var nesting = 0
  private var document = GraphQLDocument()

  /// Parses a document.
  package static func parse(_ text: String) throws(GraphQLError) -> GraphQLDocument {
    guard text.utf8.count <= bytesMax else {
      throw GraphQLError("Syntax Error: Document has more than \(bytesMax) bytes.")
    }
    var parser = try GraphQLParser(text)
    repeat { try parser.definition() } while parser.token.kind != .end
    return parser.document
  }

  private init(_ text: String) throws(GraphQLError) {
    lexer = GraphQLLexer(text)
    token = try lexer.next()
  }

  // MARK: Definitions

  private mutating func definition() throws(GraphQLError) {
    if token.kind == .punctuator("{") {
      document.operations.append(try operation(.query, named: nil, at: token.location))
      return
    }
    let location = token.location
    try skipDescription()
    guard case .name(let keyword) = token.kind else { throw unexpected }
    if let kind = Document.Operation.Kind(rawValue: keyword) {
      try advance()
      var name: String?
      if case .name(let text) = token.kind {
        name = text
        try advance()
      }
      document.operations.append(try operation(kind, named: name, at: location))
    } else if keyword == "fragment" {
      try advance()
      if token.kind == .name("on") { throw unexpected }
      let name = try name()
      guard token.kind == .name("on") else { throw expected("'on'") }
      try advance()
      document.fragments.append(
        Document.Fragment(
          name: name, condition: try self.name(), directives: try directives(),
          selections: try selections(), location: location))
    } else {
      throw try notExecutable(keyword, at: location)
    }
  }

  private mutating func operation(
    _ kind: Document.Operation.Kind, named name: String?, at location: GraphQLLocation
  ) throws(GraphQLError) -> Document.Operation {
    Document.Operation(
      kind: kind, name: name, variables: try variables(), directives: try directives(),
      selections: try selections(), location: location)
  }

  /// Returns the error for a type system definition, which is not executable.
  private mutating func notExecutable(
    _ first: String, at location: GraphQLLocation
  ) throws(GraphQLError) -> GraphQLError {
    var keyword = first
    if keyword == "extend" {
      try advance()
      if case .name(let next) = token.kind { keyword = next }
    }
    let keywords = [
      "schema", "scalar", "type", "interface", "union", "enum", "input", "directive",
    ]
    guard keywords.contains(keyword) else { return unexpected }
    try advance()
    if keyword == "schema" {
      return GraphQLError("The schema definition is not executable.", at: location)
    }
    _ = try accept("@")
    return GraphQLError("The '\(try name())' definition is not executable.", at: location)
  }

  private mutating func variables() throws(GraphQLError) -> [Document.Variable] {
    var variables: [Document.Variable] = []
    guard try accept("(") else { return [] }
    repeat {
      try skipDescription()
      let location = token.location
      try expect("$")
      let name = try name()
      try expect(":")
      variables.append(
        Document.Variable(
          name: name, type: try type(),
          defaultValue: try accept("=") ? try literal(isConstant: true) : nil,
          directives: try directives(isConstant: true), location: location))
    } while !(try accept(")"))
    return variables
  }

  private mutating func type() throws(GraphQLError) -> GraphQLTypeReference {
    var type: GraphQLTypeReference
    if try accept("[") {
      try enter()
      type = .list(try self.type())
      try expect("]")
      nesting -= 1
    } else {
      type = .named(try name())
    }
    if try accept("!") { type = .required(type) }
    return type
  }

  // MARK: Selections

  private mutating func selections() throws(GraphQLError) -> [Document.Selection] {
    try expect("{")
    try enter()
    var selections: [Document.Selection] = []
    repeat { selections.append(try selection()) } while !(try accept("}"))
    nesting -= 1
    return selections
  }

  private mutating func selection() throws(GraphQLError) -> Document.Selection {
    let location = token.location
    guard token.kind == .spread else { return .field(try field()) }
    try advance()
    var condition: String?
    if case .name(let name) = token.kind {
      try advance()
      guard name == "on" else { return .spread(name, try directives(), location) }
      condition = try self.name()
    }
    return .inline(condition, try directives(), try selections(), location)
  }

  private mutating func field() throws(GraphQLError) -> Document.Field {
    let location = token.location
    let key = try name()
    return Document.Field(
      key: key, name: try accept(":") ? try name() : key, arguments: try arguments(),
      directives: try directives(),
      selections: token.kind == .punctuator("{") ? try selections() : [],
      location: location)
  }

  private mutating func directives(
    isConstant: Bool = false
  ) throws(GraphQLError) -> [Document.Directive] {
    var directives: [Document.Directive] = []
    while token.kind == .punctuator("@") {
      let location = token.location
      try advance()
      directives.append(
        Document.Directive(
          name: try name(), arguments: try arguments(isConstant: isConstant), location: location))
    }
    return directives
  }

  // MARK: Values

  private mutating func arguments(
    isConstant: Bool = false
  ) throws(GraphQLError) -> [Document.Argument] {
    var arguments: [Document.Argument] = []
    guard try accept("(") else { return [] }
    repeat { arguments.append(try argument(isConstant: isConstant)) } while !(try accept(")"))
    return arguments
  }

  private mutating func argument(isConstant: Bool) throws(GraphQLError) -> Document.Argument {
    let location = token.location
    let name = try name()
    try expect(":")
    return Document.Argument(
      name: name, value: try literal(isConstant: isConstant), location: location)
  }

  private mutating func literal(isConstant: Bool) throws(GraphQLError) -> Document.Literal {
    let kind = token.kind
    let location = token.location
    try advance()
    let form: Document.Literal.Form
    switch kind {
    case .integer(let text): form = .integer(text)
    case .float(let text): form = .float(text)
    case .string(let text): form = .string(text)
    case .name("null"): form = .null
    case .name("true"): form = .bool(true)
    case .name("false"): form = .bool(false)
    case .name(let enumValue): form = .enumValue(enumValue)
    case .punctuator("$"):
      let name = try name()
      guard !isConstant else {
        throw GraphQLError(
          "Syntax Error: Unexpected variable '$\(name)' in constant value.", at: location)
      }
      form = .variable(name)
    case .punctuator("["):
      try enter()
      var elements: [Document.Literal] = []
      while !(try accept("]")) { elements.append(try literal(isConstant: isConstant)) }
      nesting -= 1
      form = .list(elements)
    case .punctuator("{"):
      try enter()
      var fields: [Document.Argument] = []
      while !(try accept("}")) { fields.append(try argument(isConstant: isConstant)) }
      nesting -= 1
      form = .object(fields)
    case .end, .punctuator, .spread:
      throw GraphQLError("Syntax Error: Unexpected \(kind).", at: location)
    }
    return Document.Literal(form: form, location: location)
  }

  // MARK: Tokens

  private mutating func advance() throws(GraphQLError) {
    // Advancing past the end has no effect.
    if token.kind == .end { return }
    tokenCount += 1
    guard tokenCount <= GraphQLParser.tokensMax else {
      throw GraphQLError(
        "Syntax Error: Document contains more than \(GraphQLParser.tokensMax) tokens.",
        at: token.location)
    }
    token = try lexer.next()
  }

  private mutating func enter() throws(GraphQLError) {
    nesting += 1
    guard nesting <= GraphQLParser.nestingMax else {
      throw GraphQLError(
        "Syntax Error: More than \(GraphQLParser.nestingMax) levels of braces and brackets.",
        at: token.location)
    }
  }

  private mutating func accept(_ punctuator: Unicode.Scalar) throws(GraphQLError) -> Bool {
    guard token.kind == .punctuator(punctuator) else { return false }
    try advance()
    return true
  }

  private mutating func expect(_ punctuator: Unicode.Scalar) throws(GraphQLError) {
    guard try accept(punctuator) else { throw expected("'\(punctuator)'") }
  }

  private mutating func name() throws(GraphQLError) -> String {
    guard case .name(let name) = token.kind else { throw expected("Name") }
    try advance()
    return name
  }

  private mutating func skipDescription() throws(GraphQLError) {
    if case .string = token.kind { try advance() }
  }

  private func expected(_ what: String) -> GraphQLError {
    GraphQLError("Syntax Error: Expected \(what), found \(token.kind).", at: token.location)
  }

  private var unexpected: GraphQLError {
    GraphQLError("Syntax Error: Unexpected \(token.kind).", at: token.location)
  }
}
