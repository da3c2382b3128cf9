package import JSONText

/// The schema and encoder of one response field, or of a group of fields.
package struct Property<Root>: Sendable {
  package let fieldShapes: [Shape.ObjectField]
  package let write: @Sendable (Root, inout JSONWriter) -> Void

  package init(
    _ fieldShapes: [Shape.ObjectField], write: @escaping @Sendable (Root, inout JSONWriter) -> Void
  ) {
    self.fieldShapes = fieldShapes
    self.write = write
  }

  /// Creates a field. `shape` refines the schema of the value's type, and `note` documents it.
  package init<Value: Described>(
    _ name: String, as shape: Shape? = nil, note: String? = nil,
    _ value: @escaping @Sendable (Root) -> Value
  ) {
    let key = JSONKey(name)
    self.init([Shape.ObjectField(name, shape ?? Value.shape, note: note)]) { root, writer in
      writer.key(key)
      value(root).write(to: &writer)
    }
  }

  /// Creates a field that is omitted when its value is `nil`.
  package init<Value: Described>(
    optional name: String, as shape: Shape? = nil, note: String? = nil,
    _ value: @escaping @Sendable (Root) -> Value?
  ) {
    let key = JSONKey(name)
    let field = Shape.ObjectField(name, shape ?? Value.shape, isOptional: true, note: note)
    self.init([field]) { root, writer in
      guard let value = value(root) else { return }
      writer.key(key)
      value.write(to: &writer)
    }
  }

  /// Creates a nested object whose fields read from the same root.
  package init(_ name: String, of properties: [Property<Root>]) {
    let key = JSONKey(name)
    self.init([Shape.ObjectField(name, .object(properties.flatMap(\.fieldShapes)))]) {
      root, writer in
      writer.key(key)
      writer.beginObject()
      for property in properties { property.write(root, &writer) }
      writer.endObject()
    }
  }

  /// Flattens the fields of a nested value into the root.
  package init<Part>(all properties: [Property<Part>], _ part: @escaping @Sendable (Root) -> Part) {
    self.init(properties.flatMap(\.fieldShapes)) { root, writer in
      let part = part(root)
      for property in properties { property.write(part, &writer) }
    }
  }

  /// Flattens the fields of a nested value, omitting all of them when it is `nil`.
  package init<Part>(
    optional properties: [Property<Part>], _ part: @escaping @Sendable (Root) -> Part?
  ) {
    let fieldShapes = properties.flatMap(\.fieldShapes).map {
      Shape.ObjectField($0.name, $0.shape, isOptional: true, note: $0.note)
    }
    self.init(fieldShapes) { root, writer in
      guard let part = part(root) else { return }
      for property in properties { property.write(part, &writer) }
    }
  }
}
