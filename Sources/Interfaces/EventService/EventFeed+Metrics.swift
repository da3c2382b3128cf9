internal import FeedCore
package import Primitives

/// The counters behind the feed's metrics.
struct FeedCounters {
  var refused: UInt64 = 0
  var batches: UInt64 = 0
  var events: UInt64 = 0
  private(set) var expired: UInt64 = 0
  private(set) var behind: UInt64 = 0
  private(set) var forked: UInt64 = 0

  mutating func count(_ reason: ResetReason) {
    switch reason {
    case .expired: expired += 1
    case .behind: behind += 1
    case .forked: forked += 1
    }
  }
}

extension EventFeed: MetricSource {
  package static let metrics: Metrics<EventFeed> = [
    "swarmoracle_event_followers": Metric("Open event subscriptions.", \.subscriberCount),
    "swarmoracle_event_followers_refused_total": Metric(
      "Event subscriptions rejected at the subscription limit.", \.counters.refused),
    "swarmoracle_event_batches_total": Metric(
      "Event batches delivered to subscribers.", \.counters.batches),
    "swarmoracle_events_total": Metric("Events delivered to subscribers.", \.counters.events),
    "swarmoracle_event_resets_total": Metric(
      "Subscription resets that forced a client to relist, by reason.", by: "reason",
      ("expired", \.counters.expired),
      ("behind", \.counters.behind), ("forked", \.counters.forked)),
  ]
}
