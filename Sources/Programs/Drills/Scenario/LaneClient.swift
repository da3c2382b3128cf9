internal import Crypto
internal import Histories
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import Simulator

/// A client that writes to lanes through any node, at the levels `local` and `quorum`: questions,
/// and shared records that other clients write at the same time.
final class LaneClient {
  /// How long a level may take, in milliseconds.
  static let patienceMilliseconds = 2_000
  /// The collections of shared records, with their policies.
  static let collections = [("drill-notes", "siblings"), ("drill-tags", "set")]
  private static let records = 4

  private let number: Int
  private let token: String
  private let books: Monitor<ScenarioBooks>
  private let periodNanoseconds: UInt64
  private let quorumMillionths: UInt64
  private var random: Xoshiro256
  private var choices: [WriteTier: NodeChoice]
  private var writes = 0

  init(_ number: Int, of clients: ScenarioClients) {
    let load = clients.scenario.clients
    (self.number, token, books) = (number, clients.tokens[number], clients.books)
    periodNanoseconds = 1_000_000_000 * UInt64(load.count) / load.writesPerSecond
    quorumMillionths = load.quorumMillionths
    random = Xoshiro256(seed: clients.seed, purpose: "lane client \(number)")
    // The levels share connections, but a node without a quorum still takes `local` writes.
    let choice = NodeChoice(clients)
    choices = [.local: choice, .quorum: choice]
  }

  /// Works until the threads are cancelled.
  func run(_ threads: ThreadGroup) {
    while true {
      SystemClock.pause(
        milliseconds: Int(random.next(in: 0...(2 * periodNanoseconds)) / 1_000_000))
      guard !threads.isCancelled else { return }
      write()
    }
  }

  private func write() {
    let isQuorum = random.next(below: 1_000_000) < Int(quorumMillionths)
    let tier = isQuorum ? WriteTier.quorum : .local
    let request = nextRequest(tier)
    let call = SystemClock.nanoseconds
    let sent = choices[tier]?.send(
      request, nodeTimeoutMilliseconds: Self.patienceMilliseconds, &random
    ) { $0 >= 500 }
    let (outcome, operations): (WriteAttempt.Outcome, [String]) =
      switch sent {
      case .response(let response): read(response, tier)
      case .refused: (.refused, [])
      case .unknown, nil: (.unknown, [])
      }
    let answered = outcome == .unknown ? nil : SystemClock.nanoseconds
    books.update { books in
      books.attempts.append(
        WriteAttempt(tier: tier, call: call, answered: answered, outcome: outcome))
      guard outcome == .acknowledged else { return }
      books.acknowledged.append(ScenarioBooks.LaneWrite(tier: tier, operations: operations))
    }
  }

  private func nextRequest(_ tier: WriteTier) -> PlainRequest {
    writes += 1
    let text = "\(number)-\(writes)"
    let query = "?consistency=\(tier.rawValue)&timeout=\(LaneClient.patienceMilliseconds)"
    let record = "record-\(random.next(below: LaneClient.records))"
    let (method, path, member): (String, String, String)
    switch random.next(below: 4) {
    case 0..<2: (method, path, member) = ("POST", "/v1/questions", "text")
    case 2: (method, path, member) = ("PUT", "/v1/records/drill-notes/\(record)", "value")
    // open set: what chance draws below 4
    default: (method, path, member) = ("POST", "/v1/records/drill-tags/\(record)/set", "add")
    }
    let value = JSONValue.string(member == "text" ? "What is \(text) of the drill?" : text)
    return PlainRequest(
      method, path + query, token: token, key: Entropy.identifier(LaneClient.self).description,
      body: JSONValue.object([JSONMember(key: member, value: value)]).compact)
  }

  private func read(
    _ response: ResponseReader.Response, _ tier: WriteTier
  ) -> (WriteAttempt.Outcome, [String]) {
    switch response.status {
    case 200, 201:
      // A confirmation is JSON; whatever else came is said below.
      let json = try? JSONValue.parse(response.body)
      let reached = json?["consistency"]?["reached"]?.string
      let operations = json?["operations"]?.array?.compactMap(\.string) ?? []
      if reached == tier.rawValue || reached == WriteTier.quorum.rawValue, !operations.isEmpty {
        return (.acknowledged, operations)
      }
    case 503: return (.refused, [])
    case 504: return (.unknown, [])
    case 409 where String(decoding: response.body, as: UTF8.self).contains("record-full"):
      return (.refused, [])
    // open set: statuses of HTTP
    default: break
    }
    let body = String(decoding: response.body.prefix(300), as: UTF8.self)
    books.update { $0.unexpected.append("a write returned \(response.status): \(body)") }
    return (.unknown, [])
  }
}
