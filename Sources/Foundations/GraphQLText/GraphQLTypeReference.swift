/// A reference to a type, such as `[Question!]!`.
package indirect enum GraphQLTypeReference: Equatable, Sendable {
  /// A nullable named type.
  case named(String)
  /// A nullable list.
  case list(GraphQLTypeReference)
  /// A non-null type.
  case required(GraphQLTypeReference)

  /// Parses a reference that is known to be well-formed.
  package init(_ text: some StringProtocol) {
    if text.hasSuffix("!") {
      self = .required(GraphQLTypeReference(text.dropLast()))
    } else if text.hasPrefix("[") {
      self = .list(GraphQLTypeReference(text.dropFirst().dropLast()))
    } else {
      self = .named(String(text))
    }
  }

  /// The type's name without list and non-null wrappers.
  package var name: String {
    switch self {
    case .named(let name): name
    case .list(let inner), .required(let inner): inner.name
    }
  }

  /// Whether the type is non-null.
  package var isRequired: Bool { if case .required = self { true } else { false } }

  /// The type without its non-null wrapper.
  package var nullable: GraphQLTypeReference {
    if case .required(let inner) = self { inner } else { self }
  }

  /// Whether every value of this type is also a value of `other`.
  func isAssignable(_ other: GraphQLTypeReference) -> Bool {
    switch (self, other) {
    case (.required(let left), .required(let right)): left.isAssignable(right)
    case (.required(let left), .named), (.required(let left), .list): left.isAssignable(other)
    case (.list(let left), .list(let right)): left.isAssignable(right)
    case (.named(let left), .named(let right)): left == right
    case (.named, _), (.list, _): false
    }
  }
}

extension GraphQLTypeReference: CustomStringConvertible {
  /// The text of the reference.
  package var description: String {
    switch self {
    case .named(let name): name
    case .list(let inner): "[\(inner)]"
    case .required(let inner): "\(inner)!"
    }
  }
}
