package import SwarmQueries
package import ServiceKit

extension FinalRows {
  /// From where rows were read.
  package static let asOf = Property<FinalRows>(
    "asOf",
    of: [Property("height") { $0.height }, Property("executedRoot") { $0.executedRoot }])

  /// The refusal for something that is not final.
  package func notFound(_ what: String) -> APIProblem {
    APIProblem(
      .notFound,
      "\(what) not found in the finalized state at height \(height); it may be visible"
        + " without consistency=final")
  }

}
