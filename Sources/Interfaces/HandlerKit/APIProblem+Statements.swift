package import ServiceKit

extension APIProblem {
  /// The error for a signed question or consultation that would not be decided like any other.
  package static var outdatedStatement: APIProblem {
    APIProblem(
      field: "signed", rule: "invalid",
      "names decision rules that new questions no longer have; upgrade the client")
  }
}
