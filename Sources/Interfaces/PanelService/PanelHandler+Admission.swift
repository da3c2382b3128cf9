internal import HandlerKit
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend

/// Admission control: a question is accepted only if enough members can answer it in time.
extension PanelHandler {
  /// The time in which members reconnect to a node that has restarted.
  private static let reconnectTime = TimeSpan.milliseconds(1_500)
  /// The limit on the prompts of a panel's open consultations, about 64 MiB.
  private static let openPartsMax = 700

  /// Fails if too few members are online, provided that this node would know.
  func requireMembers(of panel: PanelDefinition, under rule: PanelRule) throws(APIProblem)
    -> Deferred<Void>
  {
    guard let nodeCount = panel.policy?.heartbeatNodes, nodeCount > 0 else { return .now(()) }
    let offline = {
      panel.members.filter { shared.panels.load(of: $0, in: panel.name, at: backend.now) == nil }
    }
    let isServed = { panel.members.count - offline().count >= panel.minimumAnswers(under: rule) }
    if isServed() || shared.backend.controlPlane.members.count > nodeCount { return .now(()) }
    return .later { done in
      backend.wait(for: .request, until: backend.now + Self.reconnectTime) {
        isServed() ? () : nil
      } completion: { served in
        let detail =
          "members of panel \(panel.name) are offline:"
          + " \(names(of: offline()).joined(separator: ", "));"
          + " start them with 'swarmoracle panel up'"
        done(
          served.map { .success($0) }
            ?? .failure(APIProblem(.notReady, detail, retryAfterSeconds: 5)))
      }
    }
  }

  /// Runs `open` if the panel has capacity for the request, which counts against it meanwhile.
  func admit(
    _ request: ConsultationRequest, to panel: PanelDefinition,
    _ open: () throws(APIProblem) -> Deferred<Consultation>
  ) throws(APIProblem) -> Deferred<Consultation> {
    if let problem = refusal(of: request, by: panel) { throw problem }
    let opening = try open()
    return .later { [activity = shared.panels] done in
      activity.admitted[panel.name, default: [:]][request.id] = Int(request.prompt.partCount)
      Deferred.run(
        { result in
          activity.admitted[panel.name]?[request.id] = nil
          done(result)
        }, { opening })
    }
  }

  /// Returns the error for a request that would not finish. O(open consultations · members).
  func refusal(of request: ConsultationRequest, by panel: PanelDefinition) -> APIProblem? {
    let open = directory.openIDs(of: panel.name).compactMap { directory.open[$0] }
    let admitted = shared.panels.admitted[panel.name, default: [:]].filter {
      $0.key != request.id && directory.open[$0.key] == nil
    }
    func busy(_ seconds: Int) -> APIProblem {
      APIProblem(
        .panelBusy,
        "panel \(panel.name) cannot answer in time, with \(open.count + admitted.count) open"
          + " consultations; retry after \(seconds) s", retryAfterSeconds: seconds)
    }
    let partCount = open.reduce(admitted.values.reduce(0, +)) {
      $0 + Int($1.request.prompt.partCount)
    }
    guard open.count + admitted.count < PanelLimits.openMax,
      partCount + Int(request.prompt.partCount) <= Self.openPartsMax
    else { return busy(5) }
    // The rest of the step absorbs the variance of latencies.
    let budget = Int(request.procedure.seconds) * 800
    let delays = panel.members.map { member in
      let load = shared.panels.load(of: member, in: panel.name, at: backend.now) ?? .init()
      let turns = (admitted.count + open.count { $0.awaits(member) }) / load.concurrency
      // An idle member gets work whatever its latency, or the estimate would never recover.
      return load.pausedMilliseconds + (turns == 0 ? 0 : (turns + 1) * load.latencyMilliseconds)
        - budget
    }
    let delay = delays.sorted()[panel.minimumAnswers(under: request.procedure.rule) - 1]
    return delay > 0 ? busy((delay + 999) / 1_000) : nil
  }
}
