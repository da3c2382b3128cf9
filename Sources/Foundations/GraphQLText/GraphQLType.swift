package import JSONText

/// A type that has a name.
package struct GraphQLType: Sendable {
  /// The kinds of types. There are no interfaces and no unions: whether a fragment applies, and
  /// which fields may share a name, is decided by that.
  package enum Kind: Sendable {
    /// A leaf. Values of scalars that the language does not know are not looked at.
    case scalar
    /// One of some words.
    case words([String])
    /// An object that clients send.
    case input([GraphQLInput])
    /// An object that clients get.
    case object([GraphQLField])
  }

  /// Its name.
  package let name: String
  /// What it is.
  package let kind: Kind
  /// What it means; `nil` where the name says it.
  package let note: String?

  package init(_ name: String, _ kind: Kind, note: String? = nil) {
    self.name = name
    self.kind = kind
    self.note = note
  }
}

/// An argument, or a member of an object that clients send.
package struct GraphQLInput: Sendable {
  /// Its name.
  package let name: String
  /// What it takes.
  package let type: GraphQLTypeReference
  /// What stands in when it is left out, as a literal. Whoever gets the arguments fills it in.
  package let fallback: String?
  /// What it means.
  package let note: String?

  package init(
    _ name: String, _ type: GraphQLTypeReference, fallback: String? = nil, note: String? = nil
  ) {
    self.name = name
    self.type = type
    self.fallback = fallback
    self.note = note
  }

  /// Whether it may not be left out.
  package var isNeeded: Bool { type.isRequired && fallback == nil }
}

/// A field of an object that clients get.
package struct GraphQLField: Sendable {
  /// Where its value comes from.
  package enum Source: Sendable {
    /// A member of the object's JSON.
    case member(String)
    /// Whether the object's JSON has a member.
    case presence(String)
    /// The object's JSON itself, seen as another type.
    case whole
    /// A value that is always the same.
    case constant(JSONValue)
    /// Something that has to be loaded, which the schema's maker knows by this number.
    case load(Int)
    /// The description of the type that the first argument names.
    case typeNamed
  }

  /// Its name.
  package let name: String
  /// What it gives.
  package let type: GraphQLTypeReference
  /// What it takes.
  package let arguments: [GraphQLInput]
  /// Where its value comes from.
  package let source: Source
  /// What it means; `nil` where the name says it.
  package let note: String?

  /// Describes a field; by default it is the member of the same name.
  package init(
    _ name: String, _ type: GraphQLTypeReference, _ arguments: [GraphQLInput] = [],
    from source: Source? = nil, note: String? = nil
  ) {
    self.name = name
    self.type = type
    self.arguments = arguments
    self.source = source ?? .member(name)
    self.note = note
  }
}
