internal import JSONText
internal import Operations
internal import Platform

/// An agent's daily limits on requests and tokens. Days begin at midnight UTC.
///
/// A request reserves its worst case before it is sent, so that neither concurrent requests nor a
/// crash can overspend. Only the size of a prompt is an estimate.
package final class ModelBudget: Sendable {
  /// The limits; `nil` is unlimited.
  package struct Limits: Hashable, Sendable {
    /// Requests per day.
    package var requests: Int?
    /// Input and output tokens per day.
    package var tokens: Int?

    package init(requests: Int? = nil, tokens: Int? = nil) {
      self.requests = requests
      self.tokens = tokens
    }
  }

  /// The budget reserved for one request.
  package struct Reservation: Sendable {
    fileprivate let day: Int
    fileprivate let tokens: Int
    /// The output tokens that the request may ask for.
    package let outputTokens: Int
  }

  private struct Usage {
    let day: Int
    var requests = 0
    var tokens = 0
    /// The reservations that are not settled yet.
    var pendingCount = 0
  }

  static let reserved = ModelFault.incomplete(
    .rateLimited, reason: "other requests have reserved the rest of the budget")
  /// The smallest useful output limit; with fewer tokens the reply would be truncated.
  private static let outputTokensMin = 64

  let limits: Limits
  private let path: String?
  private let usage: Lock<Usage>

  /// Restores the usage from the file at `path`, and keeps that file up to date.
  package init(_ limits: Limits, path: String?) {
    self.limits = limits
    self.path = path
    let json = path.flatMap(Files.contents).flatMap {
      JSONValue(parsing: String(decoding: $0, as: UTF8.self))
    }
    let number = { (key: String) in Int(min(max(json?[key]?.integer ?? 0, 0), 1 << 50)) }
    usage = Lock(Usage(day: number("day"), requests: number("requests"), tokens: number("tokens")))
  }

  /// Reserves a request with as many of its output tokens as are left. If it `mayWait`, it throws
  /// `reserved` rather than take fewer because of requests in flight.
  package func reserve(input: Int, output: Int, mayWait: Bool = false, atMilliseconds now: UInt64)
    throws(ModelFault)
    -> Reservation
  {
    try usage.withLock { usage throws(ModelFault) in
      let day = Int(now / 86_400_000)
      if day != usage.day { usage = Usage(day: day) }
      if let limit = limits.requests, usage.requests >= limit {
        throw .overBudget("the daily budget of \(limit) requests is used up")
      }
      let outputLimit = min(output, limits.tokens.map { $0 - usage.tokens - input } ?? .max)
      if mayWait, outputLimit < output, usage.pendingCount > 0 { throw Self.reserved }
      guard outputLimit >= min(output, Self.outputTokensMin) else {
        throw .overBudget("too little is left of the daily budget of \(limits.tokens ?? 0) tokens")
      }
      let next = Usage(
        day: day, requests: usage.requests + 1, tokens: usage.tokens + input + outputLimit,
        pendingCount: usage.pendingCount + 1)
      do { try save(next) } catch { throw .overBudget("the usage cannot be recorded: \(error)") }
      usage = next
      return Reservation(day: day, tokens: input + outputLimit, outputTokens: outputLimit)
    }
  }

  /// Replaces a reservation by the tokens used; `nil` refunds a request that the server never ran.
  package func settle(_ reservation: Reservation, tokens: Int?) {
    usage.withLock { usage in
      guard usage.day == reservation.day else { return }
      usage.pendingCount -= 1
      usage.tokens += (tokens ?? 0) - reservation.tokens
      if tokens == nil { usage.requests -= 1 }
      // On failure the file keeps the reservation, and the next reservation reports the error.
      try? save(usage)
    }
  }

  private func save(_ usage: Usage) throws {
    guard let path else { return }
    let json: JSONValue = [
      "day": .number(usage.day), "requests": .number(usage.requests),
      "tokens": .number(usage.tokens),
    ]
    try Files.replace(path, with: json.compact + [0x0A])
  }
}
