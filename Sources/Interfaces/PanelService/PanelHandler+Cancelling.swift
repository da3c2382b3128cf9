internal import SwarmState
internal import HandlerKit
internal import Operations
package import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend

extension Endpoint<PanelHandler> {
  static let cancel = Endpoint(
    "cancelConsultation",
    .init(
      .post, "/v1/consultations/{consultationId}/cancel", sdk: "consultations.cancel", status: 200),
    "Ends a consultation and aborts its model calls, as its asker or the panel's owner. One that"
      + " has ended stays as it is.",
    .agent, .lane, policy: .write(quota: .exempt).needing(.ask),
    problems: [.notFound, .forbidden, .notReady],
    PanelHandler.cancelConsultation)
}

extension PanelHandler {
  /// The time that a disconnected client has to rejoin its consultation.
  private static let rejoinTime = TimeSpan.seconds(10)

  fileprivate func cancelConsultation() throws(APIProblem) -> Deferred<ConsultationView> {
    try loadControlled(mayBeOpen: true).then { consultation throws(APIProblem) in
      try cancel(consultation.request.id, isAutomatic: false)
    }.then { consultation throws(APIProblem) in try view(consultation) }
  }

  /// Records that a client waits for a consultation that would otherwise be cancelled.
  func keepAlive(_ consultation: Consultation, milliseconds: UInt64) {
    guard let policy = consultation.panel.policy, policy.cancelsAbandoned,
      let caller = context.credentials.agent?.agent, consultation.isControlled(by: caller)
    else { return }
    let activity = shared.panels
    let id = consultation.request.id
    if activity.awaitedUntil[id] == nil {
      activity.awaitedUntil = activity.awaitedUntil.filter { directory.open[$0.key] != nil }
    }
    activity.awaitedUntil[id] = max(
      activity.awaitedUntil[id] ?? .origin, backend.now + .milliseconds(milliseconds))
  }

  /// Cancels a consultation whose client has left, if its panel says so and no other waits for it.
  package func abandon(_ consultation: Consultation) {
    let id = consultation.request.id
    guard let policy = consultation.panel.policy, policy.cancelsAbandoned, directory.open[id] != nil
    else {
      return
    }
    let awaitedUntil = shared.panels.awaitedUntil[id]
    let deadline = (awaitedUntil ?? backend.now) + Self.rejoinTime
    backend.requestWaits.begin(.request, on: .serving, until: deadline) {
      isServing ? nil : ()
    } completion: { stopped in
      guard stopped == nil, isServing, revocation == nil else { return }
      guard shared.panels.awaitedUntil[id] == awaitedUntil else { return abandon(consultation) }
      // If this fails, the consultation runs to its end.
      Deferred.run({ _ in }, { () throws(APIProblem) in try renewed.cancel(id, isAutomatic: true) })
    }
  }

  private func cancel(_ id: ConsultationID, isAutomatic: Bool) throws(APIProblem) -> Deferred<
    Consultation
  > {
    var cancellation = ConsultationCancellation()
    cancellation.consultation = id
    cancellation.agent = agent.agent
    cancellation.isAutomatic = isAutomatic
    return try finalizing().commit(.cancel(cancellation), nil, in: id) { $0.end != nil }
  }
}
