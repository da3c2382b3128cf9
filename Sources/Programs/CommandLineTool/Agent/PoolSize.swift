internal import Platform
internal import JSONText
internal import ProgramKit

/// The size of a worker pool that follows its swarm's autoscaler.
final class PoolSize {
  private static let workersMax = 256

  private let client: APIClient
  private let name = APIClient.freshKey()
  private var workers = 1
  private var reportedAt: Int?

  init(_ settings: QuestionClient.Settings) {
    client = settings.client(timeoutMilliseconds: 1_000) { false }
  }

  /// Reports the pool's load once a second, and returns its size.
  func update(unfinished: Int) -> Int {
    if let reportedAt, SystemClock.milliseconds < reportedAt + 1_000 { return workers }
    let report: JSONValue = [
      "pool": .string(name), "busy": .number(min(unfinished, workers)), "total": .number(workers),
    ]
    // Without a response the pool keeps its size.
    if let desired = (try? client.send("PUT", "/v1/pool", report))?["desiredAgents"]?.integer {
      workers = min(max(Int(desired), 1), PoolSize.workersMax)
    }
    reportedAt = SystemClock.milliseconds
    return workers
  }
}
