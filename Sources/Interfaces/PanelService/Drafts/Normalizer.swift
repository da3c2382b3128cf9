package import JSONText
package import Operations
package import ServiceKit

/// The node's rules for the texts of consultations, for clients that must apply them before they
/// sign.
package enum Normalizer {
  /// Returns the stored prompt of a request to a panel.
  package static func prompt(of request: JSONValue) throws(APIProblem) -> JSONValue {
    try ConsultRequest(ConsultRequest.makeRule().read(request).get()).prompt().json
  }

  /// Returns the kind and stored form of a draft.
  package static func draft(of request: JSONValue, for prompt: JSONValue) throws(APIProblem) -> (
    Contribution.Kind, JSONValue
  ) {
    try ContributionRequest(ContributionRequest.makeRule().read(request).get()).draft(
      for: PanelPrompt(json: prompt))
  }

  /// Returns the key of a ground truth, given the winning draft.
  package static func key(ofTruth truth: String, for prompt: JSONValue, beside draft: JSONValue)
    throws(APIProblem) -> String
  {
    try PanelPrompt(json: prompt).key(ofTruth: truth, beside: draft)
  }
}
