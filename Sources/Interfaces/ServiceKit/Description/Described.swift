package import JSONText

/// A response value that has a schema and encodes itself as JSON.
package protocol Described: SendableMetatype {
  /// The schema.
  static var shape: Shape { get }
  /// Writes the value as JSON.
  func write(to writer: inout JSONWriter)
}

/// The result of a request.
package protocol Response: Described {
  /// Whether the request created a resource.
  var isNew: Bool { get }
  /// The ID of the created resource, if it has one.
  var createdID: String? { get }
}

extension Response {
  package var isNew: Bool { false }
  package var createdID: String? { nil }
}

/// An object whose fields are declared once, for both its schema and its encoding.
package protocol DescribedObject: Response {
  /// The schema name; `nil` for an inline schema.
  static var title: String? { get }
  /// The schema name when the object is a top-level response, with common fields appended.
  static var standaloneTitle: String? { get }
  /// The fields in encoding order.
  static var properties: [Property<Self>] { get }
}

extension DescribedObject {
  package static var title: String? { nil }
  package static var standaloneTitle: String? { title }

  package static var fieldShapes: [Shape.ObjectField] { properties.flatMap(\.fieldShapes) }

  package static var shape: Shape {
    let object = Shape.object(fieldShapes)
    return title.map { .named($0, object) } ?? object
  }

  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writeProperties(to: &writer)
    writer.endObject()
  }

  /// Writes its fields without the braces.
  package func writeProperties(to writer: inout JSONWriter) {
    for property in Self.properties { property.write(self, &writer) }
  }
}

/// Two objects encoded as one: the result, and the fields common to all responses of its kind.
package struct MergedResponse<First: DescribedObject, Second: DescribedObject>: Response {
  /// The result.
  package let first: First
  package let second: Second

  package init(_ first: First, _ second: Second) {
    self.first = first
    self.second = second
  }

  package var isNew: Bool { second.isNew }
  package var createdID: String? { first.createdID }

  package static var shape: Shape {
    let object = Shape.object(First.fieldShapes + Second.fieldShapes)
    return First.standaloneTitle.map { .named($0, object) } ?? object
  }

  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    first.writeProperties(to: &writer)
    second.writeProperties(to: &writer)
    writer.endObject()
  }
}

/// A response that is either tentative or final.
package enum Either<First: Response, Second: Response>: Response {
  /// The tentative response.
  case first(First)
  /// The final response.
  case second(Second)

  package static var shape: Shape { .either(First.shape, Second.shape) }

  package func write(to writer: inout JSONWriter) {
    switch self {
    case .first(let first): first.write(to: &writer)
    case .second(let second): second.write(to: &writer)
    }
  }
}
