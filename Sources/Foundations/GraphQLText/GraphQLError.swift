package import JSONText

/// A source location in a document.
package struct GraphQLLocation: Hashable, Sendable {
  /// The line, starting at 1.
  package let line: Int
  /// The column, starting at 1.
  package let column: Int

  package init(line: Int, column: Int) {
    self.line = line
    self.column = column
  }
}

/// A request error or a field error.
package struct GraphQLError: Error, Equatable, Sendable {
  /// The maximum message length, in Unicode scalars: some messages quote client input.
  private static let messageMax = 400

  /// The human-readable description.
  package let message: String
  package internal(set) var location: GraphQLLocation?
  /// The keys and indices of the field in the response; empty for a request error.
  package internal(set) var path: [JSONValue] = []
  /// Machine-readable details.
  package let extensions: JSONValue?

  package init(_ message: String, at location: GraphQLLocation? = nil, extensions: JSONValue? = nil)
  {
    self.message = String(message.unicodeScalars.prefix(GraphQLError.messageMax))
    self.location = location
    self.extensions = extensions
  }

  /// Writes it as an element of `errors`.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.key("message")
    writer.string(message)
    if let location {
      writer.key("locations")
      writer.value([["line": .number(location.line), "column": .number(location.column)]])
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

/// The rejection of a request before execution.
package struct GraphQLRefusal: Error, Equatable, Sendable {
  /// The reasons; never empty.
  package let errors: [GraphQLError]

  package init(_ errors: [GraphQLError]) {
    precondition(!errors.isEmpty, "a refusal without a reason")
    self.errors = errors
  }

  /// The JSON response body.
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
