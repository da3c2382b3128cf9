package import JSONText
package import Operations
internal import PanelCore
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
      for: PanelPrompt(signed: prompt))
  }

  /// Returns the keys that a ground truth makes right, given the drafts with the winner first.
  package static func keys(ofTruth truth: String, for prompt: JSONValue, among drafts: [JSONValue])
    throws(APIProblem) -> [String]
  {
    try PanelPrompt(signed: prompt).keys(ofTruths: [truth], among: drafts)[0]
  }

  /// Refuses a ground truth that calls a tool which the prompt does not offer.
  package static func check(truth: String, for prompt: JSONValue) throws(APIProblem) {
    let data = JSONValue(parsing: GroundTruth.withoutFence(truth))
    _ = try PanelPrompt(json: prompt).calls(inTruth: data)
  }
}
