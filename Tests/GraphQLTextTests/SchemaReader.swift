import Foundation
import GraphQLText

/// A parser for the subset of the GraphQL schema language that the golden file uses. Root fields
/// and fields described as "link" are resolved by a load.
struct SchemaReader {
  /// The schema of the golden file.
  static let golden: (schema: GraphQLSchema, loads: [String]) = {
    do {
      var reader = try SchemaReader(text(of: "schema.graphql"))
      let types = try reader.types()
      return (GraphQLSchema(types), reader.loads)
    } catch {
      preconditionFailure("the golden schema cannot be read: \(error)")
    }
  }()

  /// Returns the contents of a golden file.
  static func text(of name: String) throws -> String {
    let folder = URL(filePath: #filePath).deletingLastPathComponent()
    return try String(contentsOf: folder.appending(path: "Golden/\(name)"), encoding: .utf8)
  }

  /// The names of loadable fields, such as `Question.asker`, by load index.
  private var loads: [String] = []
  private var lexer: GraphQLLexer
  private var token: GraphQLToken

  private init(_ text: String) throws {
    lexer = GraphQLLexer(text)
    token = try lexer.next()
  }

  private mutating func types() throws -> [GraphQLType] {
    var types: [GraphQLType] = []
    while token.kind != .end {
      let summary = try description()
      let keyword = try identifier()
      if keyword == "schema" {
        while token.kind != .punctuator("}") { try advance() }
        try advance()
        continue
      }
      let name = try identifier()
      switch keyword {
      case "scalar": types.append(GraphQLType(name, .scalar, description: summary))
      case "enum":
        types.append(GraphQLType(name, .enumeration(try members { try $0.identifier() })))
      case "input": types.append(GraphQLType(name, .input(try members { try $0.input() })))
      default: types.append(GraphQLType(name, .object(try members { try $0.field(of: name) })))
      }
    }
    return types
  }

  private mutating func members<Member>(
    upTo end: Unicode.Scalar = "}", _ read: (inout SchemaReader) throws -> Member
  ) throws -> [Member] {
    var members: [Member] = []
    try advance()
    while token.kind != .punctuator(end) { members.append(try read(&self)) }
    try advance()
    return members
  }

  private mutating func field(of type: String) throws -> GraphQLField {
    let summary = try description()
    let name = try identifier()
    let inputs = token.kind == .punctuator("(") ? try members(upTo: ")") { try $0.input() } : []
    let reference = try reference()
    guard summary == "link" || ["Query", "Mutation", "Subscription"].contains(type) else {
      return GraphQLField(name, reference, inputs)
    }
    loads.append("\(type).\(name)")
    return GraphQLField(name, reference, inputs, from: .load(loads.count - 1))
  }

  private mutating func input() throws -> GraphQLInput {
    let name = try identifier()
    let reference = try reference()
    guard token.kind == .punctuator("=") else { return GraphQLInput(name, reference) }
    try advance()
    let defaultValue: String
    switch token.kind {
    case .string(let text): defaultValue = "\"\(text)\""
    case .integer(let text), .float(let text), .name(let text): defaultValue = text
    case .end, .punctuator, .spread: defaultValue = ""
    }
    try advance()
    return GraphQLInput(name, reference, defaultValue: defaultValue)
  }

  private mutating func reference() throws -> GraphQLTypeReference {
    try advance()
    var text = ""
    while true {
      switch token.kind {
      case .punctuator("["), .punctuator("]"), .punctuator("!"):
        if case .punctuator(let mark) = token.kind { text.unicodeScalars.append(mark) }
      case .name(let name) where text.allSatisfy({ $0 == "[" }): text += name
      default: return GraphQLTypeReference(text)
      }
      try advance()
    }
  }

  private mutating func description() throws -> String? {
    guard case .string(let text) = token.kind else { return nil }
    try advance()
    return text
  }

  private mutating func identifier() throws -> String {
    guard case .name(let name) = token.kind else {
      throw GraphQLError("a name was expected, not \(token.kind)", at: token.location)
    }
    try advance()
    return name
  }

  private mutating func advance() throws { token = try lexer.next() }
}
