internal import HTTPClient
internal import ProgramKit

/// What one client counted in one measurement.
package struct IngestCount: Sendable {
  /// Answers that were acknowledged at their level.
  package var operations = 0
  /// How long each request took whose answers were acknowledged, in microseconds.
  package var latencies: [UInt32] = []
  /// Requests that were turned away because too much was under way (503).
  package var overloaded = 0
  /// Requests whose level was not reached in time (504).
  package var undecided = 0
  /// What else went wrong first, if anything did.
  package var fault: String?
  /// When the last request ended, in nanoseconds of the monotonic clock.
  var endNanoseconds: UInt64 = 0
}

/// One of the two ways in which answers are sent.
package enum IngestPhase: String, Sendable, CaseIterable {
  /// An answer per request.
  case single
  /// Many answers per request.
  case batch

  /// The name in reports.
  package var name: String { rawValue }
}

/// How answers are sent.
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

  /// Describes a pattern.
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
  private let workload: IngestWorkload
  private var agent = ""
  private var headers: [HTTPClientField] = []
  /// The first question that the agent has not answered.
  private var next: Int

  /// Makes a client of a node; it registers its agent when it first needs one.
  init(endpoint: String, workload: IngestWorkload) {
    self.endpoint = endpoint
    self.workload = workload
    next = workload.questions.count
  }

  /// Connects, so that a measurement does not include it.
  func connect() throws -> HTTPConnection {
    let connection = HTTPConnection(responseBytesMax: 1 << 20)
    _ = try connection.send(method: "GET", url: endpoint + "/health")
    return connection
  }

  /// Sends requests from one moment to another, at a pace from `first` on.
  mutating func run(
    _ pattern: AnswerPattern, on connection: HTTPConnection, from first: UInt64,
    untilNanoseconds end: UInt64
  ) -> IngestCount {
    var count = IngestCount()
    count.latencies.reserveCapacity(16_384)
    var due = first
    do {
      while MonotonicClock.nanoseconds < end {
        let size =
          switch pattern.phase {
          case .single: 1
          case .batch: pattern.batchCount
          }
        if next + size > workload.questions.count { try register() }
        var start = MonotonicClock.nanoseconds
        if let pace = pattern.paceNanoseconds {
          if due >= end { break }
          MonotonicClock.wait(until: due)
          // A request that its forerunner holds up has waited from its own time on.
          start = due
          due += pace
        }
        try send(pattern, next..<next + size, on: connection, since: start, &count)
        next += size
      }
    } catch {
      count.fault = "\(error)"
    }
    count.endNanoseconds = MonotonicClock.nanoseconds
    return count
  }

  private func send(
    _ pattern: AnswerPattern, _ places: Range<Int>, on connection: HTTPConnection,
    since start: UInt64, _ count: inout IngestCount
  ) throws {
    let url: String
    let body: [UInt8]
    switch pattern.phase {
    case .single:
      url = "\(endpoint)/v1/questions/\(workload.questions[places.lowerBound])/answers"
      body = workload.singleBody
    case .batch:
      url = "\(endpoint)/v1/agents/\(agent)/answers/batch"
      body = workload.batchBody(places)
    }
    let response = try connection.send(
      method: "POST", url: url + "?consistency=" + pattern.level, headers: headers, body: body)
    let microseconds = (MonotonicClock.nanoseconds - start) / 1_000
    switch response.status {
    case 200, 201:
      switch pattern.phase {
      case .single: count.operations += response.status == 201 ? 1 : 0
      case .batch: count.operations += try IngestClient.accepted(in: response.body)
      }
      count.latencies.append(UInt32(clamping: microseconds))
    case 503:
      count.overloaded += 1
      MonotonicClock.pause(milliseconds: 10)
    case 504:
      count.undecided += 1
    default:
      throw APIRefusal(response)
    }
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
    agent = try APIClient(endpoints: [endpoint], persistence: .patient).register(new)
    headers = [
      HTTPClientField("Content-Type", "application/json"),
      HTTPClientField("Authorization", "Bearer \(new.token)"),
    ]
    next = 0
  }
}
