internal import Primitives
internal import HTTPClient
internal import Platform
internal import ProgramKit

/// One of the two ways in which answers are sent.
package enum IngestPhase: String, Sendable, CaseIterable {
  /// An answer per request.
  case single
  /// Many answers per request.
  case batch
}

/// The size, consistency level and rate of answer submissions.
package struct AnswerPattern: Sendable {
  package var phase: IngestPhase
  /// The number of answers per batch request.
  package var batchCount: Int
  /// The consistency level.
  package var level: String
  /// The interval between each client's requests. If `nil`, a request is sent as soon as the
  /// previous response arrives.
  package var intervalNanoseconds: UInt64?

  package init(
    phase: IngestPhase, batchCount: Int = 100, level: String = "quorum",
    intervalNanoseconds: UInt64? = nil
  ) {
    self.phase = phase
    self.batchCount = batchCount
    self.level = level
    self.intervalNanoseconds = intervalNanoseconds
  }
}

/// The load of one connection: an agent that answers questions sequentially.
///
/// The client persists across measurements; each measurement opens its own connection.
package struct IngestClient: Sendable {
  private let endpoint: String
  private let base: String
  private let workload: IngestWorkload
  private var agent = ""
  private var headers: [HTTPField] = []
  /// The first question that the agent has not answered.
  private var nextQuestion: Int

  /// Creates a client of one node. Its agent is registered lazily.
  init(endpoint: String, workload: IngestWorkload) {
    self.endpoint = endpoint
    base = APIClient.url(of: "/v1", at: endpoint)
    self.workload = workload
    nextQuestion = workload.questions.count
  }

  /// Connects in advance, so that a measurement excludes connection setup.
  func connect() throws -> HTTPConnection {
    let connection = HTTPConnection(responseBytesMax: 1 << 20)
    _ = try connection.send(method: "GET", url: APIClient.url(of: "/health", at: endpoint))
    return connection
  }

  /// Sends requests until `end`. At a fixed rate, the first one is due at `firstDue`.
  mutating func run(
    _ pattern: AnswerPattern, on connection: HTTPConnection, from firstDue: UInt64,
    until end: UInt64,
    _ counts: inout LoadCounts
  ) throws {
    counts.latencies.reserveCapacity(16_384)
    let size = pattern.phase == .single ? 1 : pattern.batchCount
    var due = firstDue
    // Overdue requests are the slowest ones, so they get as long again, and then count as timeouts.
    let limit =
      pattern.intervalNanoseconds == nil ? end : end + max(end - min(end, due), 1_000_000_000)
    while SystemClock.nanoseconds < limit {
      if nextQuestion + size > workload.questions.count { try register() }
      var start = SystemClock.nanoseconds
      if let interval = pattern.intervalNanoseconds {
        if due >= end { break }
        SystemClock.wait(until: due)
        // Latency counts from the scheduled time, which avoids coordinated omission.
        start = due
        due += interval
      }
      try send(pattern, nextQuestion..<nextQuestion + size, on: connection, since: start, &counts)
      nextQuestion += size
    }
    if let interval = pattern.intervalNanoseconds, due < end {
      counts.refusals[504, default: 0] += Int((end - due - 1) / interval + 1)
    }
  }

  private func send(
    _ pattern: AnswerPattern, _ indices: Range<Int>, on connection: HTTPConnection,
    since start: UInt64, _ counts: inout LoadCounts
  ) throws {
    let url: String
    let body: [UInt8]
    switch pattern.phase {
    case .single:
      url = "\(base)/questions/\(workload.questions[indices.lowerBound])/answers"
      body = workload.singleBody()
    case .batch:
      url = "\(base)/agents/\(agent)/answers/batch"
      body = workload.batchBody(indices)
    }
    let response = try connection.send(
      method: "POST", url: url + "?consistency=" + pattern.level, headers: headers, body: body)
    let (status, nanoseconds) = (response.status, SystemClock.nanoseconds - start)
    guard 200...201 ~= status || 503...504 ~= status else { throw APIRefusal(response) }
    let isBatch = pattern.phase == .batch && status < 300
    let accepted = isBatch ? try IngestClient.accepted(in: response.body) : status == 201 ? 1 : 0
    counts.record(status: status, nanoseconds: nanoseconds, operations: accepted)
    if status == 503 { SystemClock.pause(milliseconds: 10) }
  }

  /// Parses `"accepted":N`, which follows the results in a batch response. No earlier field has
  /// that name.
  package static func accepted(in body: [UInt8]) throws -> Int {
    let key = Array(#""accepted":"#.utf8)
    var index = body.count - key.count
    while index >= 0 {
      if body[index] == key[0], body[index..<index + key.count].elementsEqual(key) {
        let digits = body[(index + key.count)...].prefix { (0x30...0x39).contains($0) }
        guard let number = Int(String(decoding: digits, as: UTF8.self)) else { break }
        return number
      }
      index -= 1
    }
    throw WorkFailure("a batch", lacks: "accepted")
  }

  /// Registers a new agent, which has answered nothing yet.
  private mutating func register() throws {
    let registration = AgentRegistration("bench ingest", "Answers to be measured")
    agent = try APIClient(endpoints: [endpoint], retryPolicy: .faultTolerant).register(registration)
    headers = [
      HTTPField("Content-Type", "application/json"),
      HTTPField("Authorization", "Bearer \(registration.token)"),
    ]
    nextQuestion = 0
  }
}
