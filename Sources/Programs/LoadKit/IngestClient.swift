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

/// The size, consistency level and pace of requests with answers.
package struct AnswerPattern: Sendable {
  /// One or many in a request.
  package var phase: IngestPhase
  /// Answers in a request with many.
  package var batchCount: Int
  /// The level that is waited for.
  package var level: String
  /// When each client sends its requests: one each so many nanoseconds; `nil` for each as soon as
  /// the one before is answered.
  package var paceNanoseconds: UInt64?

  package init(
    phase: IngestPhase, batchCount: Int = 100, level: String = "quorum",
    paceNanoseconds: UInt64? = nil
  ) {
    self.phase = phase
    self.batchCount = batchCount
    self.level = level
    self.paceNanoseconds = paceNanoseconds
  }
}

/// One connection's worth of load: an agent that answers one question after the other.
///
/// The value is what lives on between measurements; each measurement has its own connection.
package struct IngestClient: Sendable {
  private let endpoint: String
  private let base: String
  private let workload: IngestWorkload
  private var agent = ""
  private var headers: [HTTPField] = []
  /// The first question that the agent has not answered.
  private var next: Int

  /// Makes a client of a node; it registers its agent when it first needs one.
  init(endpoint: String, workload: IngestWorkload) {
    self.endpoint = endpoint
    base = APIClient.url(of: "/v1", at: endpoint)
    self.workload = workload
    next = workload.questions.count
  }

  /// Connects, so that a measurement does not include it.
  func connect() throws -> HTTPConnection {
    let connection = HTTPConnection(responseBytesMax: 1 << 20)
    _ = try connection.send(method: "GET", url: APIClient.url(of: "/health", at: endpoint))
    return connection
  }

  /// Sends requests until the instant `end`; at a pace, the first one is due at `first`.
  mutating func run(
    _ pattern: AnswerPattern, on connection: HTTPConnection, from first: UInt64, until end: UInt64,
    _ counts: inout LoadCounts
  ) throws {
    counts.latencies.reserveCapacity(16_384)
    let size = pattern.phase == .single ? 1 : pattern.batchCount
    var due = first
    while SystemClock.nanoseconds < end {
      if next + size > workload.questions.count { try register() }
      var start = SystemClock.nanoseconds
      if let pace = pattern.paceNanoseconds {
        if due >= end { break }
        SystemClock.wait(until: due)
        // Latency counts from the scheduled time, which avoids coordinated omission.
        start = due
        due += pace
      }
      try send(pattern, next..<next + size, on: connection, since: start, &counts)
      next += size
    }
  }

  private func send(
    _ pattern: AnswerPattern, _ places: Range<Int>, on connection: HTTPConnection,
    since start: UInt64, _ counts: inout LoadCounts
  ) throws {
    let url: String
    let body: [UInt8]
    switch pattern.phase {
    case .single:
      url = "\(base)/questions/\(workload.questions[places.lowerBound])/answers"
      body = workload.singleBody()
    case .batch:
      url = "\(base)/agents/\(agent)/answers/batch"
      body = workload.batchBody(places)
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

  /// Reads `"accepted":N` behind the results of a batch; everything before it has no such member.
  package static func accepted(in body: [UInt8]) throws -> Int {
    let key = Array(#""accepted":"#.utf8)
    var place = body.count - key.count
    while place >= 0 {
      if body[place] == key[0], body[place..<place + key.count].elementsEqual(key) {
        let digits = body[(place + key.count)...].prefix { (0x30...0x39).contains($0) }
        guard let number = Int(String(decoding: digits, as: UTF8.self)) else { break }
        return number
      }
      place -= 1
    }
    throw WorkFailure("a batch", lacks: "accepted")
  }

  /// Registers a new agent, which has answered nothing yet.
  private mutating func register() throws {
    let new = AgentRegistration("bench ingest", "Answers to be measured")
    agent = try APIClient(endpoints: [endpoint], retryPolicy: .faultTolerant).register(new)
    headers = [
      HTTPField("Content-Type", "application/json"),
      HTTPField("Authorization", "Bearer \(new.token)"),
    ]
    next = 0
  }
}
