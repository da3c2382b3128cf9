package import Histories
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import ScenarioLanguage

/// A control plane client that runs operations sequentially through random nodes, and records each
/// in the history.
final class CommandClient {
  /// The operation timeouts. The rare short one deliberately produces unknown outcomes.
  static let timeoutMilliseconds = (normal: 3_000, short: 40)

  private let number: Int
  private let token: String
  private let log: Monitor<ScenarioLog>
  private let keys: [String]
  /// The mean time between two operations of this client.
  private let intervalNanoseconds: UInt64
  private var versions: [UInt64]
  private var random: Xoshiro256
  private var selector: NodeSelector
  private var writes = 0

  init(_ number: Int, of clients: ScenarioClients) {
    let commands = clients.scenario.commands
    self.number = number
    token = clients.target.adminToken
    log = clients.log
    keys = (0..<commands.keys).map { "key-\($0)" }
    intervalNanoseconds = 1_000_000_000 * UInt64(commands.count) / commands.perSecond
    versions = Array(repeating: 0, count: commands.keys)
    random = Xoshiro256(seed: clients.seed, purpose: "command client \(number)")
    selector = NodeSelector(clients)
  }

  /// Runs until the threads are cancelled.
  func run(_ threads: ThreadGroup) {
    while true {
      SystemClock.pause(
        milliseconds: Int(random.next(in: 0...(2 * intervalNanoseconds)) / 1_000_000))
      guard !threads.isCancelled else { return }
      operate()
    }
  }

  private func operate() {
    let keyIndex = random.next(below: keys.count)
    let operation = nextOperation(on: keyIndex)
    let usesShortTimeout = random.chance(Ratio(1, in: 20))
    let timeout =
      usesShortTimeout
      ? CommandClient.timeoutMilliseconds.short : CommandClient.timeoutMilliseconds.normal
    let call = SystemClock.nanoseconds
    let handle = log.update {
      $0.history.begin(client: UInt64(number), key: keys[keyIndex], operation: operation, at: call)
    }
    guard let handle else { return }
    let outcome = selector.send(
      request(operation, keys[keyIndex], timeout: timeout), nodeTimeoutMilliseconds: timeout,
      &random
    ) { status in status == 503 || (status == 504 && !usesShortTimeout) }
    let result: HistoryResult =
      switch outcome {
      case .response(let response): self.result(of: response, operation)
      case .refused: .refused
      case .unknown: .unknown
      }
    trackVersion(result, keyIndex)
    let now = SystemClock.nanoseconds
    log.update {
      $0.history.complete(handle, result, at: now)
      if let attempt = WriteAttempt(
        $0.history[handle], node: usesShortTimeout ? nil : selector.lastNode)
      {
        $0.attempts.append(attempt)
      }
    }
  }

  private func nextOperation(on keyIndex: Int) -> HistoryOperation {
    writes += 1
    let value = "\(number)-\(writes)"
    switch random.next(below: 20) {
    case 0..<7: return .get
    case 7..<13: return .put(value: value)
    case 13..<18: return .compareAndSet(expected: versions[keyIndex], value: value)
    case 18: return .delete(expected: nil)
    // open set: random numbers below 20
    default: return .delete(expected: versions[keyIndex] == 0 ? nil : versions[keyIndex])
    }
  }

  private func request(
    _ operation: HistoryOperation, _ key: String, timeout: Int
  ) -> PlainRequest {
    let target = "/v1/kv/\(key)?timeout=\(timeout)"
    switch operation {
    case .put(let value):
      return PlainRequest(
        "PUT", target, token: token, body: CommandClient.body(value, expected: nil))
    case .compareAndSet(let expected, let value):
      return PlainRequest(
        "PUT", target, token: token, body: CommandClient.body(value, expected: expected))
    case .delete(let expected):
      let condition = expected.map { "&ifVersion=\($0)" } ?? ""
      return PlainRequest("DELETE", target + condition, token: token)
    case .get, .lock, .unlock, .watch: return PlainRequest("GET", target, token: token)
    }
  }

  private static func body(_ value: String, expected: UInt64?) -> [UInt8] {
    let text = JSONValue.string(value)
    let body: JSONValue =
      expected.map { ["value": text, "ifVersion": .number($0)] } ?? ["value": text]
    return body.compact
  }

  private func result(
    of response: NodeConnection.Response, _ operation: HistoryOperation
  ) -> HistoryResult {
    guard
      let result = KeyResponse.result(status: response.status, body: response.body, to: operation),
      operation.admits(result)
    else {
      let text = String(decoding: response.body.prefix(300), as: UTF8.self)
      log.update {
        $0.unexpected.append("\(operation.name) returned \(response.status): \(text)")
      }
      return .unknown
    }
    return result
  }

  private func trackVersion(_ result: HistoryResult, _ keyIndex: Int) {
    switch result {
    case .written(let version), .value(_, let version), .conflict(let version):
      versions[keyIndex] = version
    case .absent, .deleted: versions[keyIndex] = 0
    case .unknown, .refused, .acquired, .held, .released, .lost, .observed: break
    }
  }
}

/// The meaning of an API response in a history.
package enum KeyResponse {
  /// Returns an operation's result, or `nil` if the response is unexpected.
  package static func result(
    status: Int, body: [UInt8], to operation: HistoryOperation
  ) -> HistoryResult? {
    switch status {
    case 421, 503: return .refused
    case 504: return .unknown
    case 200, 404, 409: break
    // open set: HTTP statuses
    default: return nil
    }
    // Responses with these statuses are JSON; anything else is unexpected.
    guard let json = try? JSONValue.parse(body) else { return nil }
    func number(_ key: String) -> UInt64? {
      json[key]?.integer.flatMap { UInt64(exactly: $0) }
    }
    switch (operation, status) {
    case (.get, 404): return .absent
    case (.get, 200):
      guard let value = json["value"]?.string, let version = number("version") else { return nil }
      return .value(value, version: version)
    case (.put, 200), (.compareAndSet, 200): return number("version").map { .written(version: $0) }
    case (.compareAndSet, 409), (.delete, 409):
      return number("version").map { .conflict(version: $0) }
    case (.delete, 200):
      guard let isDeleted = json["deleted"]?.bool, let revision = number("revision") else {
        return nil
      }
      return isDeleted ? .deleted(version: revision) : .absent
    // open set: pairs that no valid response has
    default: return nil
    }
  }
}
