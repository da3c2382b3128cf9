package import JSONText

/// One member of the objects of a type, or some that stand together: how they are described, and
/// how they are written.
package struct Property<Root>: Sendable {
  /// The shapes of the fields.
  package let members: [Shape.Member]
  package let write: @Sendable (Root, inout JSONWriter) -> Void

  package init(
    _ members: [Shape.Member], write: @escaping @Sendable (Root, inout JSONWriter) -> Void
  ) {
    self.members = members
    self.write = write
  }

  /// A member; `shape` says more of it than the type of its value, and `note` than its name.
  package init<Value: Described>(
    _ name: String, as shape: Shape? = nil, note: String? = nil,
    _ value: @escaping @Sendable (Root) -> Value
  ) {
    let key = JSONKey(name)
    self.init([Shape.Member(name, shape ?? Value.shape, note: note)]) { root, writer in
      writer.key(key)
      value(root).write(to: &writer)
    }
  }

  /// A member that is left out where it has no value.
  package init<Value: Described>(
    optional name: String, as shape: Shape? = nil, note: String? = nil,
    _ value: @escaping @Sendable (Root) -> Value?
  ) {
    let key = JSONKey(name)
    let member = Shape.Member(name, shape ?? Value.shape, isOptional: true, note: note)
    self.init([member]) { root, writer in
      guard let value = value(root) else { return }
      writer.key(key)
      value.write(to: &writer)
    }
  }

  /// A member that is an object with members of the same root.
  package init(_ name: String, of properties: [Property<Root>]) {
    let key = JSONKey(name)
    self.init([Shape.Member(name, .object(properties.flatMap(\.members)))]) { root, writer in
      writer.key(key)
      writer.beginObject()
      for property in properties { property.write(root, &writer) }
      writer.endObject()
    }
  }

  /// The members of a part, as members of the whole.
  package init<Part>(all properties: [Property<Part>], _ part: @escaping @Sendable (Root) -> Part) {
    self.init(properties.flatMap(\.members)) { root, writer in
      let part = part(root)
      for property in properties { property.write(part, &writer) }
    }
  }

  /// The members of a part, all of which are left out where there is no part.
  package init<Part>(
    optional properties: [Property<Part>], _ part: @escaping @Sendable (Root) -> Part?
  ) {
    let members = properties.flatMap(\.members).map {
      Shape.Member($0.name, $0.shape, isOptional: true, note: $0.note)
    }
    self.init(members) { root, writer in
      guard let part = part(root) else { return }
      for property in properties { property.write(part, &writer) }
    }
  }
}
