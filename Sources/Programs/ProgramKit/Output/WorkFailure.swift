/// Why a drill, a measurement or the demonstration could not be carried out; no verdict on what it
/// looked at.
package struct WorkFailure: Error, Hashable, Sendable, CustomStringConvertible {
  /// What went wrong first.
  package let description: String

  package init(_ description: String) {
    self.description = description
  }

  /// Says what was missing in the answer to a request.
  package init(_ request: String, lacks member: String) {
    self.init("the response to \(request) lacks \(member)")
  }
}
