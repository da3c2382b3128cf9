package import JSONText

/// A named type.
package struct GraphQLType: Sendable {
  /// The kinds of types. Fragment matching and field merging rely on there being no interfaces or
  /// unions.
  package enum Kind: Sendable {
    /// A leaf. Values of custom scalars are not validated.
    case scalar
    /// An enum with its values.
    case enumeration([String])
    /// An input object.
    case input([GraphQLInput])
    /// An output object.
    case object([GraphQLField])
  }

  package let name: String
  package let kind: Kind
  /// The documentation; `nil` if the name is self-explanatory.
  package let description: String?

  package init(_ name: String, _ kind: Kind, description: String? = nil) {
    self.name = name
    self.kind = kind
    self.description = description
  }
}

/// An argument, or a field of an input object.
package struct GraphQLInput: Sendable {
  package let name: String
  package let type: GraphQLTypeReference
  /// The default as a literal. The resolver applies it.
  package let defaultValue: String?
  package let description: String?

  package init(
    _ name: String, _ type: GraphQLTypeReference, defaultValue: String? = nil,
    description: String? = nil
  ) {
    self.name = name
    self.type = type
    self.defaultValue = defaultValue
    self.description = description
  }

  /// Whether the client must provide it.
  package var isRequired: Bool { type.isRequired && defaultValue == nil }
}

/// A field of an output object.
package struct GraphQLField: Sendable {
  /// The source of a field's value.
  package enum Source: Sendable {
    /// A field of the object's JSON.
    case field(String)
    /// Whether the object's JSON has a non-null field with this name.
    case presence(String)
    /// The object's JSON itself, seen as another type.
    case parent
    /// A constant value.
    case constant(JSONValue)
    /// Data to load, by a loader number that the schema's creator assigns.
    case load(Int)
    /// The description of the type that the first argument names.
    case typeNamed
  }

  package let name: String
  package let type: GraphQLTypeReference
  package let arguments: [GraphQLInput]
  package let source: Source
  /// The documentation; `nil` if the name is self-explanatory.
  package let description: String?

  /// Creates a field; the source defaults to the JSON field of the same name.
  package init(
    _ name: String, _ type: GraphQLTypeReference, _ arguments: [GraphQLInput] = [],
    from source: Source? = nil, description: String? = nil
  ) {
    self.name = name
    self.type = type
    self.arguments = arguments
    self.source = source ?? .field(name)
    self.description = description
  }
}
