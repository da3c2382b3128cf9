internal import CoreKit
package import Primitives
internal import Records

/// View timeouts, which follow measured delays and back off.
extension BFT {
  /// The maximum backoff exponent.
  static let backoffMax = 12
  /// The maximum number of backoff steps that one slow nullification adds.
  private static let catchUpStepsMax = 3

  /// The time that a message is assumed to take until the response to it is durable.
  package var assumedDelay: TimeSpan {
    let observed =
      quorumTime.map { $0.nanoseconds / 4 * 3 } ?? configuration.initialDelay.nanoseconds
    // The round-trip and sync times are measured even while no view succeeds. A vote waits for its
    // bundles and the journal.
    let estimate = networkRoundTrip.nanoseconds / 4 * 3 + syncTime.nanoseconds * 2
    let delay = TimeSpan(nanoseconds: max(observed, estimate))
    return min(max(delay, configuration.delayMin), configuration.delayMax)
  }

  /// The time from arming until this node votes to nullify the view; zero if it skips the view.
  var currentTimeout: TimeSpan {
    if skipsView { return .zero }
    let timeout = viewTimeout(views[view]?.proposal == nil ? 2 : 3, backoff: backoffExponent)
    // After a day without a block, more views are unlikely to help and would exhaust `skippedMax`.
    return view - min(view, finalized.view) > BFT.slowdownThreshold ? timeout * 60 : timeout
  }

  var retryInterval: TimeSpan { timer(2, backoff: backoffExponent) }

  /// Records the latency of a journal step. The estimate rises at once and falls by halves.
  mutating func measureSync(_ latency: TimeSpan) {
    syncTime = max(
      min(latency, configuration.delayMax), TimeSpan(nanoseconds: syncTime.nanoseconds / 2))
  }

  /// Records that the current view has a notarized block.
  ///
  /// A proposal gives one sample, which repeated votes cannot change. As in Karn's algorithm there
  /// is none after a timeout or a reconnection, when the votes may be retransmissions, and the
  /// backoff stays for as long as views need it.
  mutating func measureView(at now: Moment) {
    let elapsed = armedAt.map(now.instant.since) ?? .zero
    guard signingGuard[view].nullify == nil, elapsed <= viewTimeout(3, backoff: backoffExponent)
    else {
      return
    }
    if let proposed = proposedAt.take(), proposed.view == view {
      let sample = now.instant.since(proposed.instant).nanoseconds
      quorumTime = TimeSpan(nanoseconds: ((quorumTime?.nanoseconds ?? sample) * 3 + sample) / 4)
    }
    while backoffExponent > 0, elapsed <= viewTimeout(2, backoff: backoffExponent - 1) {
      backoffExponent -= 1
    }
  }

  /// Records that the current view was nullified.
  ///
  /// If that took longer than the next view may take, the delay has risen by more than one step of
  /// backoff, and each further step would cost another failed view. A wait beyond `delayMax` was an
  /// outage, which says nothing about the delay.
  mutating func measureNullification(at now: Moment) {
    guard let armedAt else { return }
    let elapsed = now.instant.since(armedAt)
    guard elapsed <= configuration.delayMax else { return }
    let limit = min(backoffExponent + BFT.catchUpStepsMax, BFT.backoffMax)
    while backoffExponent < limit, elapsed > viewTimeout(3, backoff: backoffExponent) {
      backoffExponent += 1
    }
  }

  private func viewTimeout(_ delays: UInt64, backoff: Int) -> TimeSpan {
    TimeSpan(
      nanoseconds: timer(delays, backoff: backoff).nanoseconds
        + configuration.batchDelay.nanoseconds)
  }

  private func timer(_ delays: UInt64, backoff: Int) -> TimeSpan {
    var nanoseconds = assumedDelay.nanoseconds * delays
    for _ in 0..<backoff { nanoseconds = nanoseconds / 2 * 3 }
    return min(TimeSpan(nanoseconds: nanoseconds), configuration.timerMax)
  }
}
