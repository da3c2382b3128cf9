package import Primitives

extension WatchHub: MetricSource {
  package static let metrics: Metrics<WatchHub> = [
    "swarmoracle_watches": Metric("Open watches.", \.watchCount),
    "swarmoracle_event_streams": Metric("Open event streams.", \.streams.count),
    "swarmoracle_watches_opened_total": Metric("Watches opened.", \.counters.opened),
    "swarmoracle_watches_refused_total": Metric(
      "Watches rejected at the watch limit.", \.counters.refused),
    "swarmoracle_watch_events_total": Metric("Events delivered to watches.", \.counters.events),
    "swarmoracle_watches_ended_total": Metric(
      "Watches closed by this node, by reason.", by: "reason", ("compacted", \.counters.compacted),
      ("slow", \.counters.tooSlow)),
  ]
}
