internal import Platform

/// The outcomes that the `DrillClient`s of one consistency level have seen.
struct WriteLedger: Sendable {
  /// An acknowledged write.
  struct Write: Sendable {
    /// The number of the question or answer in its load.
    let number: Int
    /// The id of a question.
    let id: String?
    let client: Int
    /// The time of the first attempt, since a retry may only return an earlier attempt's result.
    let sentMilliseconds: Int
    let atMilliseconds: Int
  }

  private(set) var acknowledged: [Write] = []
  /// The number of retries, on another node or after an unknown outcome.
  var retryCount = 0
  /// The number of 504 responses and connections lost mid-request.
  var unknownCount = 0
  /// The number of abandoned writes.
  var abandonedCount = 0
  /// Responses that no fault explains; any of them fails the drill.
  var unexpected: [String] = []
  /// The longest time between two acknowledgements.
  var longestGapMilliseconds = 0
  /// The start of the current gap.
  var lastMilliseconds = SystemClock.milliseconds
  /// The latest time at which an acknowledged write was first sent.
  private(set) var lastSentMilliseconds = 0

  /// The ids of the acknowledged questions.
  var ids: [String] { acknowledged.compactMap(\.id) }

  mutating func record(_ write: Write) {
    acknowledged.append(write)
    lastSentMilliseconds = max(lastSentMilliseconds, write.sentMilliseconds)
    longestGapMilliseconds = max(longestGapMilliseconds, write.atMilliseconds - lastMilliseconds)
    lastMilliseconds = write.atMilliseconds
  }
}
