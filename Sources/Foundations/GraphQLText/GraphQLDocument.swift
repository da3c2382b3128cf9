internal import JSONText

/// A parsed executable document: operations, and the fragments that they share.
package struct GraphQLDocument: Sendable {
  /// The operations in document order.
  package internal(set) var operations: [Operation] = []
  /// The fragments in document order.
  package internal(set) var fragments: [Fragment] = []

  /// A query, mutation or subscription.
  package struct Operation: Sendable {
    /// The kinds of operations.
    package enum Kind: String, Sendable {
      case query
      case mutation
      case subscription

      /// The type whose fields it selects.
      var root: String {
        switch self {
        case .query: "Query"
        case .mutation: "Mutation"
        case .subscription: "Subscription"
        }
      }
    }

    let kind: Kind
    let name: String?
    let variables: [Variable]
    let directives: [Directive]
    let selections: [Selection]
    let location: GraphQLLocation
  }

  struct Variable: Sendable {
    let name: String
    let type: GraphQLTypeReference
    let defaultValue: Literal?
    let directives: [Directive]
    let location: GraphQLLocation
  }

  /// A named selection set.
  package struct Fragment: Sendable {
    let name: String
    let condition: String
    let directives: [Directive]
    let selections: [Selection]
    let location: GraphQLLocation
  }

  enum Selection: Sendable {
    case field(Field)
    case spread(String, [Directive], GraphQLLocation)
    case inline(String?, [Directive], [Selection], GraphQLLocation)

    var directives: [Directive] {
      switch self {
      case .field(let field): field.directives
      case .spread(_, let directives, _), .inline(_, let directives, _, _): directives
      }
    }
  }

  struct Field: Sendable {
    /// The response key: the alias, or else the name.
    let key: String
    let name: String
    let arguments: [Argument]
    let directives: [Directive]
    /// Empty for a leaf: a selection set has at least one selection.
    let selections: [Selection]
    let location: GraphQLLocation
  }

  struct Directive: Sendable {
    let name: String
    let arguments: [Argument]
    let location: GraphQLLocation
  }

  struct Argument: Sendable {
    let name: String
    let value: Literal
    let location: GraphQLLocation
  }

  /// A value as a client wrote it.
  struct Literal: Sendable {
    enum Form: Sendable {
      case variable(String)
      case null
      case bool(Bool)
      case integer(String)
      case float(String)
      case string(String)
      case enumValue(String)
      case list([Literal])
      case object([Argument])
    }

    let form: Form
    let location: GraphQLLocation
  }
}

extension GraphQLDocument.Literal: CustomStringConvertible {
  /// The longest text that error messages quote.
  private static let excerptMax = 100

  /// The value as quoted in error messages.
  var description: String {
    var text = ""
    write(to: &text, upTo: Self.excerptMax)
    guard text.utf8.count > Self.excerptMax else { return text }
    return String(text.unicodeScalars.prefix(Self.excerptMax)) + "..."
  }

  /// Appends the value to `text`; output beyond `length` may be omitted.
  private func write(to text: inout String, upTo length: Int) {
    switch form {
    case .variable(let name): text += "$" + name
    case .null: text += "null"
    case .bool(let flag): text += flag ? "true" : "false"
    case .integer(let token), .float(let token), .enumValue(let token): text += token
    case .string(let string):
      let excerpt = String(string.unicodeScalars.prefix(length))
      text += String(decoding: JSONValue.string(excerpt).compact, as: UTF8.self)
    case .list(let elements):
      text += "["
      for (index, element) in elements.enumerated() where text.utf8.count <= length {
        if index > 0 { text += ", " }
        element.write(to: &text, upTo: length)
      }
      text += "]"
    case .object(let fields):
      text += "{ "
      for (index, field) in fields.enumerated() where text.utf8.count <= length {
        if index > 0 { text += ", " }
        text += field.name + ": "
        field.value.write(to: &text, upTo: length)
      }
      text += " }"
    }
  }
}

extension GraphQLDocument.Literal {
  /// Whether two values are equal, ignoring field order.
  func isSame(as other: GraphQLDocument.Literal) -> Bool {
    switch (form, other.form) {
    case (.null, .null): true
    case (.bool(let left), .bool(let right)): left == right
    case (.variable(let left), .variable(let right)), (.integer(let left), .integer(let right)),
      (.float(let left), .float(let right)), (.enumValue(let left), .enumValue(let right)),
      (.string(let left), .string(let right)):
      left.utf8.elementsEqual(right.utf8)
    case (.list(let left), .list(let right)):
      left.count == right.count && zip(left, right).allSatisfy { $0.isSame(as: $1) }
    case (.object(let left), .object(let right)): left.areSame(as: right)
    case (.null, _), (.bool, _), (.variable, _), (.integer, _), (.float, _), (.enumValue, _),
      (.string, _), (.list, _), (.object, _):
      false
    }
  }
}

extension [GraphQLDocument.Argument] {
  /// Whether two argument lists are equal, ignoring order.
  func areSame(as others: [GraphQLDocument.Argument]) -> Bool {
    guard count == others.count else { return false }
    let pairs = zip(sorted { $0.name < $1.name }, others.sorted { $0.name < $1.name })
    return pairs.allSatisfy { $0.name == $1.name && $0.value.isSame(as: $1.value) }
  }
}
