package import SwarmQueries
package import ServiceKit

extension FinalRows {
  /// The height and root at which the rows were read.
  package static let asOf = Property<FinalRows>(
    "asOf",
    of: [Property("height") { $0.height }, Property("executedRoot") { $0.executedRoot }])

  /// Returns the error for an item that is not in the finalized state.
  package func notFound(_ subject: String) -> APIProblem {
    APIProblem(
      .notFound,
      "\(subject) not found in the finalized state at height \(height); it may be visible"
        + " without consistency=final")
  }

}
