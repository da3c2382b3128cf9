/// A failure to run a drill, benchmark or demo. It is not a verdict on the system under test.
package struct WorkFailure: Error, Hashable, Sendable, CustomStringConvertible {
  /// The first error.
  package let description: String

  package init(_ description: String) {
    self.description = description
  }

  /// Reports a field missing from the response to a request.
  package init(_ request: String, lacks field: String) {
    self.init("the response to \(request) lacks \(field)")
  }
}
