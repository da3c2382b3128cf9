/// The kinds of refusal, each with its own page in the reference.
package enum ProblemKind: String, CaseIterable, Sendable {
  case malformedJSON = "malformed-json"
  case unauthenticated = "unauthenticated"
  case forbidden = "forbidden"
  case notFound = "not-found"
  case methodNotAllowed = "method-not-allowed"
  case notAcceptable = "not-acceptable"
  case alreadyAnswered = "already-answered"
  case questionClosed = "question-closed"
  case alreadyResolved = "already-resolved"
  case noDebate = "no-debate"
  case alreadySaid = "already-said"
  case tokenInUse = "token-in-use"
  case collectionExists = "collection-exists"
  case wrongPolicy = "wrong-policy"
  case recordFull = "record-full"
  case versionConflict = "version-conflict"
  case lockTaken = "lock-taken"
  case notHolder = "not-holder"
  case memberRemoved = "member-removed"
  case lastVoter = "last-voter"
  case votersMissing = "voters-missing"
  case notLeader = "not-leader"
  case notFinal = "not-final"
  case refusedFinally = "refused-finally"
  case payloadTooLarge = "payload-too-large"
  case unsupportedMediaType = "unsupported-media-type"
  case readOnly = "read-only"
  case invalid = "invalid"
  case idempotencyMismatch = "idempotency-mismatch"
  case tooManyWrites = "too-many-writes"
  case storageFailed = "storage-failed"
  case overloaded = "overloaded"
  case notReady = "not-ready"
  case noLeader = "no-leader"
  case noFinality = "no-finality"
  case outcomeUnknown = "outcome-unknown"
  case limitReached = "limit-reached"

  /// The relative URI that names the kind (RFC 9457 section 3.1.1).
  package var type: String { "/problems/" + rawValue }

  /// The status that goes with the kind, as RFC 9457 has it among a problem's members.
  package var status: Int {
    switch self {
    case .malformedJSON: 400
    case .unauthenticated: 401
    case .forbidden: 403
    case .notFound: 404
    case .methodNotAllowed: 405
    case .notAcceptable: 406
    case .alreadyAnswered, .questionClosed, .alreadyResolved, .noDebate, .alreadySaid, .tokenInUse,
      .collectionExists, .wrongPolicy, .recordFull:
      409
    case .versionConflict, .lockTaken, .notHolder, .memberRemoved, .lastVoter, .notLeader: 409
    case .votersMissing: 409
    case .notFinal, .refusedFinally: 409
    case .payloadTooLarge: 413
    case .unsupportedMediaType: 415
    case .readOnly: 421
    case .invalid, .idempotencyMismatch: 422
    case .tooManyWrites: 429
    case .storageFailed: 500
    case .overloaded, .notReady, .noLeader, .noFinality: 503
    case .outcomeUnknown: 504
    case .limitReached: 507
    }
  }

  /// The summary, the same for every problem of the kind.
  package var title: String {
    switch self {
    case .malformedJSON: "The body is not acceptable JSON"
    case .unauthenticated: "A valid bearer token is required"
    case .forbidden: "The bearer may not do this"
    case .notFound: "There is no such thing"
    case .methodNotAllowed: "The path does not take this method"
    case .notAcceptable: "None of the accepted media types is offered"
    case .alreadyAnswered: "The agent has answered this question differently"
    case .questionClosed: "The question takes no more answers"
    case .alreadyResolved: "The question is resolved differently"
    case .noDebate: "The question is not debated at present, or in another round"
    case .alreadySaid: "The agent has said something else in this round"
    case .tokenInUse: "The token belongs to an agent already"
    case .collectionExists: "The collection has another policy"
    case .wrongPolicy: "The collection's policy knows no such change"
    case .recordFull: "The record holds as much as it may"
    case .versionConflict: "The key has another version"
    case .lockTaken: "Another lease holds the lock"
    case .notHolder: "The lease does not hold the lock, or not with this token"
    case .memberRemoved: "The member was removed"
    case .lastVoter: "Nobody would be left to vote"
    case .votersMissing: "Too many of the remaining voters are away"
    case .notLeader: "Another node leads"
    case .notFinal: "It is not final yet"
    case .refusedFinally: "The final order left no room for the write"
    case .payloadTooLarge: "The body is too large"
    case .unsupportedMediaType: "The body must be application/json"
    case .readOnly: "The node accepts no writes"
    case .invalid: "The request breaks a rule"
    case .idempotencyMismatch: "The idempotency key was used for another request"
    case .tooManyWrites: "The agent has written as much as it may in a minute"
    case .storageFailed: "The node could not store or read"
    case .overloaded: "The node has too much to do"
    case .notReady: "The node is not ready"
    case .noLeader: "No leader took the request in time"
    case .noFinality: "Nothing becomes final at this node at present"
    case .outcomeUnknown: "The deadline passed before it was known what became of the write"
    case .limitReached: "A bound of the cluster's common state is reached"
    }
  }
}
