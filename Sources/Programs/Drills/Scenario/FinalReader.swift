internal import Histories
internal import LoadKit
internal import Platform

/// Reads every key of a history through every node, as operations of the history.
struct FinalReader {
  /// The first client id for these reads, above those of the load.
  private static let firstClientID: UInt64 = 1_000_000

  private var history: History
  private let keys: [String]

  init(_ history: History) {
    self.history = history
    var keys: [String] = []
    for record in history.records {
      switch record.operation {
      case .get, .put, .compareAndSet, .delete:
        if !keys.contains(record.key) { keys.append(record.key) }
      case .lock, .unlock, .watch: break
      }
    }
    self.keys = keys
  }

  /// Returns the history with the reads appended. A read without a response has an unknown result.
  func read(_ nodes: [Int], of target: DrillTarget) -> History {
    var history = history
    for index in nodes {
      let connection = NodeConnection(to: index, of: target)
      for key in keys {
        let handle = history.begin(
          client: FinalReader.firstClientID + UInt64(index), key: key, operation: .get,
          at: SystemClock.nanoseconds)
        guard let handle else { return history }
        var result = HistoryResult.unknown
        // Without a response, the result stays unknown.
        if let response = try? connection.send(
          PlainRequest("GET", "/v1/kv/\(key)", token: target.adminToken), timeoutMilliseconds: 6_000
        ) {
          result =
            KeyResponse.result(status: response.status, body: response.body, to: .get) ?? .unknown
        }
        history.complete(handle, result, at: SystemClock.nanoseconds)
      }
    }
    return history
  }
}
