package import JSONText

/// A character of a document.
package struct GraphQLPlace: Hashable, Sendable {
  /// Its line, from 1.
  package let line: Int
  /// Its place in the line, from 1.
  package let column: Int

  package init(line: Int, column: Int) {
    self.line = line
    self.column = column
  }
}

/// What is wrong with a request, or with one field of its answer.
package struct GraphQLError: Error, Equatable, Sendable {
  /// The longest message, in Unicode scalars: what clients write is quoted in some.
  private static let messageMax = 400

  /// What is wrong, for people.
  package let message: String
  /// The part of the document that it is about.
  package internal(set) var place: GraphQLPlace?
  /// The keys and places that lead to the field in the answer; none when all of it is refused.
  package internal(set) var path: [JSONValue] = []
  /// What programs may want to know.
  package let extensions: JSONValue?

  /// Says what is wrong.
  package init(_ message: String, at place: GraphQLPlace? = nil, extensions: JSONValue? = nil) {
    self.message = String(message.unicodeScalars.prefix(GraphQLError.messageMax))
    self.place = place
    self.extensions = extensions
  }

  /// Writes it as an element of `errors`.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.key("message")
    writer.string(message)
    if let place {
      writer.key("locations")
      writer.value([["line": .number(place.line), "column": .number(place.column)]])
    }
    if !path.isEmpty {
      writer.key("path")
      writer.value(.array(path))
    }
    if let extensions {
      writer.key("extensions")
      writer.value(extensions)
    }
    writer.endObject()
  }
}

/// Why a request is not carried out.
package struct GraphQLRefusal: Error, Equatable, Sendable {
  /// What is wrong with it, at least one thing.
  package let errors: [GraphQLError]

  /// Refuses a request.
  package init(_ errors: [GraphQLError]) {
    precondition(!errors.isEmpty, "a refusal without a reason")
    self.errors = errors
  }

  /// The answer.
  package var response: [UInt8] {
    var writer = JSONWriter()
    writer.beginObject()
    writer.key("errors")
    write(to: &writer)
    writer.endObject()
    return writer.bytes
  }

  /// Writes the errors as an array.
  package func write(to writer: inout JSONWriter) {
    writer.beginArray()
    for error in errors { error.write(to: &writer) }
    writer.endArray()
  }
}
