internal import Histories
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import ScenarioLanguage

/// A client that writes to lanes through any node, at one level: questions, and CRDT records that
/// other clients write at the same time.
final class LaneClient {
  /// The collections of CRDT records, with their policies.
  static let collections = [("drill-notes", "siblings"), ("drill-tags", "set")]
  private static let records = 4

  private let number: Int
  private let tier: WriteTier
  private let clients: ScenarioClients
  private let intervalNanoseconds: UInt64
  private var random: Xoshiro256
  private var selector: NodeSelector
  private var writes = 0

  init(_ number: Int, _ tier: WriteTier, of clients: ScenarioClients) {
    let load = clients.scenario.clients
    self.number = number
    self.tier = tier
    self.clients = clients
    intervalNanoseconds =
      1_000_000_000 * UInt64(Self.count(for: tier, load)) / load.writesPerSecond * 1_000_000
      / load.millionths(of: tier)
    random = Xoshiro256(seed: clients.seed, purpose: "\(tier.rawValue) client \(number)")
    selector = NodeSelector(clients)
  }

  /// Returns the number of clients for a level: enough to sustain its rate while requests time out,
  /// up to a limit.
  static func count(for tier: WriteTier, _ load: Scenario.Clients) -> Int {
    let inFlightCount =
      load.writesPerSecond * load.millionths(of: tier) * (load.timeout.nanoseconds / 1_000_000_000)
      / 1_000_000
    return tier == .local || load.count == 0
      ? load.count : max(load.count, min(2 * Int(inFlightCount), 32))
  }

  /// Runs until the threads are cancelled.
  func run(_ threads: ThreadGroup) {
    var next = SystemClock.nanoseconds + random.next(in: 0...intervalNanoseconds)
    while threads.wait(until: next) {
      let (request, read) = nextRequest()
      let call = SystemClock.nanoseconds
      next = call + random.next(in: 0...(2 * intervalNanoseconds))
      let outcome = selector.send(
        request, nodeTimeoutMilliseconds: clients.timeoutMilliseconds, &random
      ) { $0 >= 500 }
      clients.log.update {
        _ = $0.record(outcome, tier, call: call, node: selector.lastNode, expecting: read)
      }
    }
  }

  private func nextRequest() -> (PlainRequest, ScenarioLog.Read?) {
    writes += 1
    let text = "\(number)-\(tier.rawValue)-\(writes)"
    let record = "record-\(random.next(below: LaneClient.records))"
    let (method, path, body): (String, String, JSONValue) =
      switch random.next(below: 4) {
      case 0..<2: ("POST", "/v1/questions", ["text": .string("What is \(text) of the drill?")])
      case 2: ("PUT", "/v1/records/drill-notes/\(record)", ["value": .string(text)])
      // open set: random numbers below 4
      default: ("POST", "/v1/records/drill-tags/\(record)/set", ["add": .string(text)])
      }
    let token = clients.tokens[number % clients.tokens.count]
    let read = body["add"].map { ("/v1/records/drill-tags/\(record)", $0.compactText) }
    return (clients.request(method, path, body, tier, token: token), read)
  }
}
