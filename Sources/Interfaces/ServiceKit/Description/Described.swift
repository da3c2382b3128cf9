package import JSONText

/// A value that stands in answers: its type says what it looks like, and it writes itself.
package protocol Described: SendableMetatype {
  /// What it looks like.
  static var shape: Shape { get }
  /// Writes it as one JSON value.
  func write(to writer: inout JSONWriter)
}

/// What a request comes to.
package protocol Response: Described {
  /// Whether the request made something that was not there.
  var isNew: Bool { get }
  /// The name of what it made, if it has one.
  var newName: String? { get }
}

extension Response {
  package var isNew: Bool { false }
  package var newName: String? { nil }
}

/// An object whose members are listed once, for its description and for its text.
package protocol DescribedObject: Response {
  /// Its name in the description; `nil` for what is described where it stands.
  static var title: String? { get }
  /// Its name where it is an answer by itself, with more members behind its own.
  static var titleAlone: String? { get }
  /// Its members in their order.
  static var properties: [Property<Self>] { get }
}

extension DescribedObject {
  package static var title: String? { nil }
  package static var titleAlone: String? { title }

  /// The shapes of its fields.
  package static var members: [Shape.Member] { properties.flatMap(\.members) }

  package static var shape: Shape {
    let object = Shape.object(members)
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

/// Two objects that stand as one: what was asked for, and what is said of every such answer.
package struct MergedResponse<First: DescribedObject, Second: DescribedObject>: Response {
  /// The result.
  package let first: First
  let second: Second

  package init(_ first: First, _ second: Second) {
    self.first = first
    self.second = second
  }

  package var isNew: Bool { second.isNew }
  package var newName: String? { first.newName }

  package static var shape: Shape {
    let object = Shape.object(First.members + Second.members)
    return First.titleAlone.map { .named($0, object) } ?? object
  }

  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    first.writeProperties(to: &writer)
    second.writeProperties(to: &writer)
    writer.endObject()
  }
}

/// One of two answers: a tentative one or a final one.
package enum Either<First: Response, Second: Response>: Response {
  /// The tentative answer.
  case first(First)
  /// The final answer.
  case second(Second)

  package static var shape: Shape { .either(First.shape, Second.shape) }

  package func write(to writer: inout JSONWriter) {
    switch self {
    case .first(let first): first.write(to: &writer)
    case .second(let second): second.write(to: &writer)
    }
  }
}
