internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// The rate of default reads against that of `local` ones, with clients on all nodes.
struct ReadComparison: Sendable {
  private let processes: [Int32]
  private let pool: AgentPool
  private let clients: Int
  private let seconds: Int
  /// The path of the question that is read. So cheap a read is the worst case for the ratio.
  private let path: String

  private static let question: JSONValue = ["text": "What is there to be measured?"]

  /// Asks the question. Requires an agent in the pool.
  init(_ cluster: LocalCluster, _ pool: AgentPool, clients: Int, seconds: Int) throws {
    processes = cluster.processIDs
    self.pool = pool
    self.clients = clients
    self.seconds = seconds
    let asker = APIClient(
      endpoints: cluster.endpoints, token: pool.agents[0].token, retryPolicy: .faultTolerant)
    path = try "/v1/questions/" + asker.post("/v1/questions", Self.question).id(of: "a question")
    try cluster.settle()
  }

  /// Measures on the idle cluster, and then with one closed-loop writer at each node.
  func measure(rounds: Int, _ console: Console) throws -> JSONValue {
    [
      "idle": try compare(rounds: rounds, isWriting: false, console),
      "writing": try compare(rounds: rounds, isWriting: true, console),
    ]
  }

  /// Measures both levels in alternating rounds, so that they run under the same conditions.
  private func compare(rounds: Int, isWriting: Bool, _ console: Console) throws -> JSONValue {
    let samples = try (0..<rounds).map { _ in
      try [path, path + "?consistency=local"].map { try measure($0, isWriting: isWriting) }
    }
    let label = isWriting ? "with writes" : "idle"
    var fields: [JSONMember] = []
    var rates: [Double] = []
    for (index, level) in ["default", "local"].enumerated() {
      let reads = LoadRounds(rounds: samples.map { $0[index].reads })
      let writes = Statistics.median(samples.map { $0[index].writesPerSecond })
      console.error("\(label), \(level): \(reads.summary), beside \(Int(writes)) writes/s")
      let result = reads.json.appending(["writesPerSecond": .number(Int(writes))])
      fields.append(JSONMember(key: level, value: result))
      rates.append(reads.rate.median)
    }
    let ratio = rates[0] / rates[1]
    console.error("\(label): default reads reach \(Int(100 * ratio)) % of the rate of local ones")
    return JSONValue.object(fields).appending(["ratio": .rounded(ratio, 2)])
  }

  private func measure(_ path: String, isWriting: Bool) throws
    -> (reads: LoadStatistics, writesPerSecond: Double)
  {
    let write = PlainRequest("POST", "/v1/questions", body: Self.question.compact)
    let writes = isWriting ? Computation { try run(write, clients: pool.addresses.count) } : nil
    let reads = Result { try run(PlainRequest("GET", path), clients: clients) }
    let writesPerSecond = try writes?.value().operationsPerSecond ?? 0
    return (try reads.get(), writesPerSecond)
  }

  private func run(_ request: PlainRequest, clients: Int) throws -> LoadStatistics {
    let target = LoadTarget(processes: processes) { number, _ in
      let address = pool.addresses[number % pool.addresses.count]
      var request = request
      request.token = pool.agents[number % pool.agents.count].token
      return (address, HTTPCodec([request.bytes(to: address.host)]))
    }
    return try target.measure(clients: clients, seconds: seconds)
  }
}
