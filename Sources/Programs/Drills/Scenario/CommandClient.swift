package import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage

/// A control plane client that runs operations sequentially through one node after another, and
/// records each in the history. An operation lasts from its first attempt to the end of its last.
final class CommandClient {
  /// The prefix of all keys.
  static let prefix = "key-"
  /// The operation timeouts. The rare short one deliberately produces unknown outcomes.
  static let timeoutMilliseconds = (normal: 3_000, short: 40)

  private let number: Int
  private let log: Monitor<ScenarioLog>
  private let threads: ThreadGroup
  private let agent: ScenarioAgent
  private let keys: [String]
  /// The mean time between two operations of this client.
  private let intervalNanoseconds: UInt64
  private var versions: [UInt64]
  private var random: Xoshiro256
  private var writes = 0

  init(_ number: Int, of clients: ScenarioClients, _ threads: ThreadGroup) {
    let commands = clients.scenario.commands
    self.number = number
    self.threads = threads
    log = clients.log
    agent = clients.agent(number, token: clients.target.adminToken, threads)
    keys = (0..<commands.keys).map { "\(Self.prefix)\($0)" }
    intervalNanoseconds = clients.commandIntervalNanoseconds
    versions = Array(repeating: 0, count: commands.keys)
    random = Xoshiro256(seed: clients.seed, purpose: "command client \(number)")
  }

  /// Runs until the threads are cancelled.
  func run() {
    let pauses = 0...(2 * intervalNanoseconds)
    while threads.wait(until: SystemClock.nanoseconds + random.next(in: pauses)) {
      agent.rotate()
      operate()
    }
  }

  private func operate() {
    let keyIndex = random.next(below: keys.count)
    let operation = nextOperation(on: keyIndex)
    let usesShortTimeout = random.chance(Ratio(1, in: 20))
    let start = SystemClock.nanoseconds
    let handle = log.update {
      $0.history.begin(client: UInt64(number), key: keys[keyIndex], operation: operation, at: start)
    }
    guard let handle else { return }
    let call = send(operation, keys[keyIndex], usesShortTimeout: usesShortTimeout)
    let result = KeyResponse.result(of: call, to: operation)
    trackVersion(result ?? .unknown, keyIndex)
    let node = usesShortTimeout || call.isInterrupted ? nil : call.node
    log.update {
      if result == nil { $0.unexpected.append("\(operation.name) returned \(call.summary)") }
      $0.history.complete(handle, result ?? .unknown, at: call.end)
      if let attempt = WriteAttempt($0.history[handle], node: node) { $0.attempts.append(attempt) }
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

  private func send(
    _ operation: HistoryOperation, _ key: String, usesShortTimeout: Bool
  ) -> AgentCall {
    let timeout =
      usesShortTimeout ? Self.timeoutMilliseconds.short : Self.timeoutMilliseconds.normal
    // A retry would resolve the unknown outcome that a short timeout is for.
    let policy =
      usesShortTimeout
      ? .probe(milliseconds: timeout + 500) : ScenarioAgent.policy(nodeTimeoutMilliseconds: timeout)
    let path = "/v1/kv/\(key)?timeout=\(timeout)"
    switch operation {
    case .put(let value):
      return agent.send("PUT", path, Self.body(value, expected: nil), policy: policy)
    case .compareAndSet(let expected, let value):
      return agent.send("PUT", path, Self.body(value, expected: expected), policy: policy)
    case .delete(let expected):
      let condition = expected.map { "&ifVersion=\($0)" } ?? ""
      return agent.send("DELETE", path + condition, policy: policy)
    case .get, .lock, .unlock, .watch: return agent.send("GET", path, policy: policy)
    }
  }

  private static func body(_ value: String, expected: UInt64?) -> JSONValue {
    let text = JSONValue.string(value)
    return expected.map { ["value": text, "ifVersion": .number($0)] } ?? ["value": text]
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
  /// Returns the result of a call with retries, or `nil` if its last response is unexpected.
  package static func result(of call: AgentCall, to operation: HistoryOperation) -> HistoryResult? {
    guard let response = call.response, !ScenarioLog.isUnavailable(call) else {
      // A refusal speaks only for the last attempt.
      return call.hasUnknownAttempt ? .unknown : .refused
    }
    guard let result = result(status: response.status, body: response.body, to: operation),
      operation.admits(result)
    else { return nil }
    return result
  }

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
    case (.lock, 200): return number("token").map { .acquired(token: $0) }
    case (.lock, 409): return .held
    case (.unlock, 200): return .released
    case (.unlock, 404), (.unlock, 409): return .lost
    // The lease has expired.
    case (.lock, 404): return .refused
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
