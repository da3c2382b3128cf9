internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ScenarioLanguage

/// An agent that writes to lanes through one node after another, at one level: questions, and CRDT
/// records that other agents write at the same time.
final class LaneClient {
  /// The collections of CRDT records, with their policies.
  static let collections = [("drill-notes", "siblings"), ("drill-tags", "set")]
  private static let records = 4

  private let number: Int
  private let tier: WriteTier
  private let clients: ScenarioClients
  private let intervalNanoseconds: UInt64
  private let threads: ThreadGroup
  private let agent: ScenarioAgent
  private var random: Xoshiro256
  private var writes = 0

  init(_ number: Int, _ tier: WriteTier, of clients: ScenarioClients, _ threads: ThreadGroup) {
    let load = clients.scenario.clients
    self.number = number
    self.tier = tier
    self.clients = clients
    intervalNanoseconds =
      1_000_000_000 * UInt64(Self.count(for: tier, of: clients)) / load.writesPerSecond * 1_000_000
      / load.millionths(of: tier)
    random = Xoshiro256(seed: clients.seed, purpose: "\(tier.rawValue) client \(number)")
    self.threads = threads
    // Each level starts at other nodes.
    let offset = WriteTier.allCases.prefix { $0 != tier }.count * load.count
    agent = clients.agent(
      offset + number, token: clients.writer(number).token, threads)
  }

  /// Returns the number of clients for a level: enough to sustain its rate while requests time out,
  /// up to a limit. A deployed cluster gets only the scenario's, because in a partition each client
  /// keeps surveying the nodes, at the cost of a TLS handshake for each.
  static func count(for tier: WriteTier, of clients: ScenarioClients) -> Int {
    let load = clients.scenario.clients
    guard tier != .local, load.count > 0, clients.target.scratch == nil else { return load.count }
    let inFlightCount =
      load.writesPerSecond * load.millionths(of: tier) * (load.timeout.nanoseconds / 1_000_000_000)
      / 1_000_000
    return max(load.count, min(2 * Int(inFlightCount), 32))
  }

  /// Runs until the threads are cancelled.
  func run() {
    var next = SystemClock.nanoseconds + random.next(in: 0...intervalNanoseconds)
    while threads.wait(until: next) {
      next = SystemClock.nanoseconds + random.next(in: 0...(2 * intervalNanoseconds))
      agent.rotate()
      write()
    }
  }

  private func write() {
    writes += 1
    let text = "\(number)-\(tier.rawValue)-\(writes)"
    let record = "record-\(random.next(below: LaneClient.records))"
    switch random.next(below: 4) {
    case 0..<2:
      let question = "What is \(text) of the drill?"
      let call = send("POST", "/v1/questions", ["text": .string(question)])
      if call.hasUnknownAttempt { clients.log.update { _ = $0.retriedQuestions.insert(question) } }
    case 2: send("PUT", "/v1/records/drill-notes/\(record)", ["value": .string(text)])
    // open set: random numbers below 4
    default:
      let path = "/v1/records/drill-tags/\(record)"
      let element = JSONValue.string(text)
      let read = ScenarioLog.Read(path: path, text: element.compactText)
      send("POST", path + "/set", ["add": element], expecting: read)
    }
  }

  @discardableResult
  private func send(
    _ method: String, _ path: String, _ body: JSONValue, expecting read: ScenarioLog.Read? = nil
  ) -> AgentCall {
    let call = agent.send(method, clients.path(path, at: tier), body, policy: clients.policy)
    clients.log.update { log in
      let isAcknowledged = log.record(call, tier, expecting: read) != nil
      if isAcknowledged, tier == .local { log.localWrites += log.attempts.suffix(1) }
    }
    return call
  }
}
