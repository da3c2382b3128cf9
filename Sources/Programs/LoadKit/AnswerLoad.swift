package import Glibc
internal import JSONText
internal import Platform
internal import ProgramKit

/// Clients that answer questions at the nodes of a cluster, as fast as they can or at a pace.
///
/// Clients are threads with one keep-alive connection each, spread over the nodes. They share the
/// processors with the nodes, so their own processor time is reported apart.
package struct AnswerLoad {
  /// What one measurement came to.
  package struct Outcome {
    /// What each client counted.
    package var counts: [IngestCount]
    /// From the first request to the last answer.
    package var seconds: Double
    /// Processor seconds of the nodes; `nil` when their processes are not known.
    package var nodeSeconds: Double?
    /// Processor seconds of this process.
    package var clientSeconds: Double
    /// Memory of the nodes at the end, in bytes; `nil` when their processes are not known.
    package var residentBytes: Int?
  }

  private let processes: [pid_t]
  private var clients: [IngestClient]

  /// Asks questions, waits until every node has them, and makes clients.
  package init(endpoints: [String], processes: [pid_t], clientCount: Int, bytes: Int) throws {
    self.processes = processes
    let questions = try AnswerLoad.ask(endpoints, threads: min(clientCount, 32))
    let workload = IngestWorkload(questions: questions, bytes: bytes)
    clients = (0..<clientCount).map {
      IngestClient(endpoint: endpoints[$0 % endpoints.count], workload: workload)
    }
  }

  // MARK: Preparation

  /// Asks the questions on several threads, and waits until every node has them.
  private static func ask(_ endpoints: [String], threads: Int) throws -> [String] {
    let total = LoadSettings.questionCount
    let results = Monitor<[Result<[String], any Error>]>([])
    let workers = (0..<threads).map { place in
      WorkerThread {
        let count = total / threads + (place < total % threads ? 1 : 0)
        let result = Result { try AnswerLoad.ask(count, at: place % endpoints.count, endpoints) }
        results.update { $0.append(result) }
      }
    }
    for worker in workers { worker.join() }
    let questions = try results.value.flatMap { try $0.get() }
    _ = try NodeInspection(endpoints).states()
    return questions
  }

  private static func ask(_ count: Int, at home: Int, _ endpoints: [String]) throws -> [String] {
    func client(_ token: String?) -> APIClient {
      APIClient(endpoints: endpoints, preferred: home, token: token, persistence: .patient)
    }
    let asker = AgentRegistration("bench asker", "Asks questions to be answered", "ask")
    _ = try client(nil).register(asker)
    let asking = client(asker.token)
    return try (0..<count).map { _ in
      try asking.post(
        "/v1/questions?consistency=quorum",
        ["text": "What is there to be measured?", "minimumAnswers": .number(1)]
      ).id(of: "a question")
    }
  }

  // MARK: Measurement

  /// What the clients' threads share: how many are connected, when they start, what they counted.
  private struct Starting: Sendable {
    var connected = 0
    var startNanoseconds: UInt64?
    var counts: [IngestCount] = []
    var clients: [IngestClient]
  }

  /// Has all clients answer with `final` for some seconds, in batches or one by one.
  package mutating func giveFinal(seconds: Int, inBatches: Bool) throws {
    let pattern = AnswerPattern(phase: inBatches ? .batch : .single, level: "final")
    if let fault = try run(pattern, seconds: seconds).counts.compactMap(\.fault).first {
      throw WorkFailure(fault)
    }
  }

  /// Has the first `count` clients, or all, answer for some seconds.
  package mutating func run(
    _ pattern: AnswerPattern, seconds: Int, clients count: Int? = nil
  ) throws -> Outcome {
    let count = min(count ?? clients.count, clients.count)
    let shared = Monitor(Starting(clients: clients))
    let length = UInt64(seconds) * 1_000_000_000
    let workers = (0..<count).map { place in
      WorkerThread {
        var client = shared.value.clients[place]
        let connection = Result { try client.connect() }
        shared.update { $0.connected += 1 }
        let start = shared.wait { $0.startNanoseconds }
        var counted = IngestCount()
        switch connection {
        case .failure(let error): counted.fault = "\(error)"
        case .success(let connection):
          // At a pace the clients take turns instead of sending all at once.
          let turn = (pattern.paceNanoseconds ?? 0) * UInt64(place) / UInt64(count)
          counted = client.run(
            pattern, on: connection, from: start + turn, untilNanoseconds: start + length)
        }
        shared.update { [client, counted] state in
          state.clients[place] = client
          state.counts.append(counted)
        }
      }
    }
    shared.wait { $0.connected == count ? () : nil }
    let nodeSeconds = try nodeSeconds()
    let clientSeconds = ProcessorTime.ownSeconds
    let start = MonotonicClock.nanoseconds
    shared.update { $0.startNanoseconds = start }
    for worker in workers { worker.join() }
    let state = shared.value
    clients = state.clients
    let end = state.counts.map(\.endNanoseconds).max() ?? start
    return Outcome(
      counts: state.counts, seconds: Double(max(1, end - min(end, start))) / 1_000_000_000,
      nodeSeconds: try nodeSeconds.flatMap { before in try self.nodeSeconds().map { $0 - before } },
      clientSeconds: ProcessorTime.ownSeconds - clientSeconds,
      residentBytes: processes.isEmpty ? nil : try ProcessMemory.residentBytes(of: processes))
  }

  private func nodeSeconds() throws -> Double? {
    processes.isEmpty ? nil : try ProcessorTime.seconds(of: processes)
  }
}
