internal import HandlerKit
internal import JSONText
internal import Operations
internal import PanelCore
internal import Primitives
internal import ServiceKit

/// The panel operations that a client has signed. Each function returns `nil` for other requests.
extension PanelHandler {
  func signedDefinition(isDeletion: Bool) throws(APIProblem) -> PanelDefinition? {
    guard backend.authority == nil || context.signed != nil else {
      throw APIProblem(.signatureRequired, "in a signed swarm, a panel's owner needs a key file")
    }
    return try context.statement {
      guard case .panel(.define(let panel)) = $0, panel.name == context.pathParameters[0],
        panel.members.isEmpty == isDeletion
      else { return nil }
      return panel
    }
  }

  func signedRequest() throws(APIProblem) -> (ConsultationRequest, PrivateText)? {
    let signed: ConsultationRequest? = try context.statement {
      if case .panel(.consult(let body)) = $0 { body } else { nil }
    }
    guard let signed else { return nil }
    let text = try signedText(signed.prompt)
    let prompt = PanelPrompt(json: text.json)
    guard prompt.comparesDecisions, signed.kind != nil else { throw .outdatedStatement }
    _ = try PanelPrompt(
      chat: prompt.json, choices: prompt.choices.isEmpty ? nil : prompt.choices,
      type: prompt.json["type"]?.string)
    return (signed, text)
  }

  /// `draft` is what the node has built from the request's other fields.
  func signedContribution(like draft: Contribution) throws(APIProblem) -> (
    Contribution, PrivateText?
  )? {
    let signed: Contribution? = try context.statement {
      guard case .panel(.contribute(let body)) = $0,
        (body.consultation, body.step) == (draft.consultation, draft.step)
      else { return nil }
      return body
    }
    guard let signed else { return nil }
    return (signed, signed.text.partCount == 0 ? nil : try signedText(signed.text))
  }

  func signedTruth(of id: ConsultationID) throws(APIProblem) -> (
    ConsultationResolution, PrivateText
  )? {
    let signed: ConsultationResolution? = try context.statement {
      if case .panel(.resolve(let body)) = $0, context.signed?.context == id.bytes {
        body
      } else {
        nil
      }
    }
    guard let signed else { return nil }
    return (signed, try signedText(signed.text))
  }

  private func signedText(_ reference: TextReference) throws(APIProblem) -> PrivateText {
    guard let text = context.signed?.text.map({ PrivateText($0.bytes, salt: $0.salt) }),
      text.reference == reference, text.json.object != nil
    else { throw .statementMismatch }
    return text
  }
}
