internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// The way in which agents learn of work and of outcomes.
enum LoopStyle: String, Sendable {
  /// Questions name their respondents, and requests wait at the node.
  case waiting
  /// Questions close after a number of answers, and clients poll: for nodes without a work list.
  case polling

  /// Asks a node whether it has the work list.
  init(of endpoint: String, token: String) throws {
    do {
      _ = try APIClient(endpoints: [endpoint], token: token).get("/v1/agents/me/work")
      self = .waiting
    } catch let refusal as APIRefusal where refusal.status == 404 {
      self = .polling
    }
  }

  /// Returns the path of a request for up to `limit` items of work, which does not wait.
  func workPath(limit: Int) -> String {
    switch self {
    case .waiting: "/v1/agents/me/work?limit=\(limit)"
    case .polling: "/v1/questions?phase=OPEN&unansweredBy=me&limit=\(limit)"
    }
  }
}

/// One agent's connection to one node, with the requests of the agents' loop.
///
/// Not thread-safe.
struct LoopClient {
  /// The value of every answer and ground truth.
  private static let value: JSONValue = "Paris"
  private static let workLimit = 100
  /// The time for which an agent without work waits at the node, or sleeps before its next poll.
  private static let workIntervalMilliseconds = 1_000
  /// The time between two polls for an outcome.
  private static let outcomeIntervalMilliseconds = 250
  /// The time for which one request waits for an outcome.
  private static let outcomeWaitMilliseconds = 10_000
  private static let timeoutMilliseconds = 60_000

  private let connection: PlainConnection
  private let token: String
  private let style: LoopStyle

  init(_ address: PlainAddress, token: String, style: LoopStyle) {
    connection = PlainConnection(address)
    self.token = token
    self.style = style
  }

  /// Asks a question with these fields, and returns its ID.
  func ask(_ fields: JSONValue) throws -> String {
    try send("POST", "/v1/questions?consistency=quorum", fields).field("id")
  }

  /// Returns the IDs of the questions that the agent has to answer. Without any, it takes a second.
  func findWork() throws -> [String] {
    let path = style.workPath(limit: Self.workLimit)
    switch style {
    case .waiting:
      let list = try send("GET", "\(path)&waitMilliseconds=\(Self.workIntervalMilliseconds)")
      return try list.field("work", as: [ResponseDecoder].self).map {
        try $0.field("question", as: ResponseDecoder.self).field("id")
      }
    case .polling:
      let questions = try send("GET", path).field("questions", as: [ResponseDecoder].self)
      if questions.isEmpty { SystemClock.pause(milliseconds: Self.workIntervalMilliseconds) }
      return try questions.map { try $0.field("id") }
    }
  }

  func answer(_ question: String) throws {
    try send("POST", "/v1/questions/\(question)/answers?consistency=quorum", ["value": Self.value])
  }

  /// Waits until a question is settled, and returns the number of answers that count.
  @discardableResult func awaitOutcome(of question: String) throws -> Int64 {
    let query = style == .waiting ? "?waitMilliseconds=\(Self.outcomeWaitMilliseconds)" : ""
    let deadline = SystemClock.milliseconds + Self.timeoutMilliseconds
    while SystemClock.milliseconds < deadline {
      let outcome = try send("GET", "/v1/questions/\(question)/consensus\(query)")
      if try outcome.field("settled") { return try outcome.field("answersCounted") }
      if style == .polling { SystemClock.pause(milliseconds: Self.outcomeIntervalMilliseconds) }
    }
    throw WorkFailure("question \(question) is not settled after \(Self.timeoutMilliseconds) ms")
  }

  /// Declares the ground truth.
  func resolve(_ question: String) throws {
    try send("POST", "/v1/questions/\(question)/resolve?consistency=quorum", ["value": Self.value])
  }

  /// Ends a question before its deadline, and waits until that is final.
  func close(_ question: String) throws {
    try send("POST", "/v1/questions/\(question)/close", [:])
  }

  /// Retries after 503, which means that nothing was written.
  @discardableResult
  private func send(_ method: String, _ path: String, _ body: JSONValue? = nil) throws
    -> ResponseDecoder
  {
    let request = PlainRequest(method, path, token: token, body: body?.compact ?? [])
    var backoff = Backoff(milliseconds: Self.timeoutMilliseconds)
    while true {
      try StopRequest.check()
      let response = try connection.send(request, timeoutMilliseconds: Self.timeoutMilliseconds)
      if (200..<300).contains(response.status) {
        return ResponseDecoder(try JSONValue.parse(response.body), to: "\(method) \(path)")
      }
      guard response.status == 503, backoff.wait() else {
        let problem = String(decoding: response.body, as: UTF8.self)
        throw WorkFailure("\(method) \(path) failed with status \(response.status): \(problem)")
      }
    }
  }
}
