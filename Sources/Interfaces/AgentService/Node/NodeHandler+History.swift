package import SwarmBackend
internal import Primitives
package import ServiceKit

extension Endpoint<NodeHandler> {
  static let history: [Endpoint] = [
    Endpoint(
      "getStatusHistory", .init(.get, "/v1/status/history", sdk: "node.history"),
      "Returns this node's request rate, latency, finality delay and leaders over the last hour.",
      .open, .node, policy: .read(of: .node).polled, NodeHandler.getHistory),
    Endpoint(
      "listBackups", .init(.get, "/v1/backups", sdk: "node.backups"),
      "Lists this node's backup schedule and its newest 100 backups.", .operator_, .node,
      policy: .read(of: .node),
      NodeHandler.listBackups),
  ]
}

private struct SampleView: DescribedObject {
  let end: Timestamp
  let sample: NodeHistory.Sample

  static var title: String? { "HistorySample" }
  static let properties: [Property<SampleView>] = [
    Property("at", note: "The end of the interval.") { $0.end },
    Property("requests", note: "API requests, excluding monitoring and web UI assets.") {
      $0.sample.requests
    },
    Property("errors", note: "Requests that returned a 5xx status.") { $0.sample.errors },
    Property("latencyP50Microseconds") { $0.sample.p50Microseconds },
    Property("latencyP99Microseconds") { $0.sample.p99Microseconds },
    Property("blocks", note: "The number of blocks finalized.") { $0.sample.blocks },
    Property(
      "finalityMilliseconds", note: "The mean time from proposal to finality; null without blocks."
    ) {
      $0.sample.blocks == 0 ? nil : $0.sample.finalitySumMilliseconds / $0.sample.blocks
    },
  ]
}

private struct LeaderView: DescribedObject {
  let at: Timestamp
  let change: NodeHistory.LeaderChange

  static var title: String? { "LeaderChange" }
  static let properties: [Property<LeaderView>] = [
    Property("at") { $0.at },
    Property("leader", note: "The Raft leader from then on; null if none was known.") {
      $0.change.leader
    },
    Property("term") { $0.change.term },
  ]
}

private struct HistoryView: DescribedObject {
  let samples: [SampleView]
  let leaders: [LeaderView]

  static var title: String? { "StatusHistory" }
  static let properties: [Property<HistoryView>] = [
    Property("intervalSeconds") { _ in NodeHistory.intervalSeconds },
    Property("samples", note: "One per interval since the node started, oldest first.") {
      $0.samples
    },
    Property("leaders", note: "The last 50 leader changes, oldest first.") { $0.leaders },
  ]
}

extension BackupStatus.Backup: DescribedObject {
  package static var title: String? { "Backup" }
  package static let properties: [Property<BackupStatus.Backup>] = [
    Property("file") { $0.file },
    Property("kind", as: .choice(["full", "incremental"])) { $0.isFull ? "full" : "incremental" },
    Property("createdAt") { Timestamp($0.createdMilliseconds) },
    Property("height", note: "The height of the last block in the backup.") { $0.height },
    Property("bytes") { $0.bytes },
  ]
}

extension BackupStatus: DescribedObject {
  package static var title: String? { "BackupList" }
  package static let properties: [Property<BackupStatus>] = [
    Property("directory", note: "Null if the node has no backup schedule.") { $0.directory },
    Property("everySeconds") { $0.intervalSeconds },
    Property("backups", note: "Newest first, as of the last scheduled run.") { $0.backups },
  ]
}

extension NodeHandler {
  fileprivate func getHistory() throws(APIProblem) -> Deferred<HistoryView> {
    let (now, wall) = (backend.now, backend.wallMilliseconds)
    func time(_ instant: Instant) -> Timestamp {
      Timestamp(wall - min(wall, now.since(instant).nanoseconds / 1_000_000))
    }
    let history = backend.history
    return .now(
      HistoryView(
        samples: history.samples(at: now).map { SampleView(end: time($0.end), sample: $0.sample) },
        leaders: history.leaders.map { LeaderView(at: time($0.at), change: $0) }))
  }

  fileprivate func listBackups() throws(APIProblem) -> Deferred<BackupStatus> {
    .now(backend.backups)
  }
}
