package import JSONText

/// Resource limits for parsing a history.
package struct HistoryLimits: Equatable, Sendable {
  /// The maximum number of operations.
  package var recordsMax = History.capacityDefault
  /// The maximum line length, which also bounds a watch's events.
  package var lineBytesMax = 1 << 20

  package init() {}
}

/// A parse error in a history, with its line.
package struct HistoryReadError: Error, Equatable, CustomStringConvertible {
  /// The cause of the error.
  package enum Reason: Equatable, Sendable {
    /// The line is not JSON.
    case notJSON(JSONError)
    /// The line is longer than the limit.
    case lineTooLong(limit: Int)
    /// The input has more operations than the limit.
    case tooManyRecords(limit: Int)
    /// A field is missing or has the wrong type.
    case invalidField(String, expected: String)
    /// A field is not allowed here.
    case unexpectedField(String)
    /// The operation name is not recognized.
    case unknownOperation(String)
    /// A result that this operation cannot have.
    case mismatchedResult(operation: String, status: String)
    /// The return time precedes the call time.
    case returnBeforeCall
    /// There is a result other than `unknown`, and no `return`.
    case missingReturn
  }

  /// The line, counted from 1.
  package let line: Int
  package let reason: Reason

  /// A message, such as `line 3: "key" must be a string`.
  package var description: String {
    let message =
      switch reason {
      case .notJSON(let error): error.description
      case .lineTooLong(let limit): "longer than \(limit) bytes"
      case .tooManyRecords(let limit): "more than \(limit) operations"
      case .invalidField(let name, let expected): "\"\(name)\" must be \(expected)"
      case .unexpectedField(let name): "\"\(name)\" is not allowed here"
      case .unknownOperation(let name): "\"\(name)\" is not a known operation"
      case .mismatchedResult(let operation, let status):
        "\(operation) cannot have this result with status \"\(status)\""
      case .returnBeforeCall: "\"return\" is earlier than \"call\""
      case .missingReturn: "\"return\" is null, but the result is not unknown"
      }
    return "line \(line): \(message)"
  }
}
