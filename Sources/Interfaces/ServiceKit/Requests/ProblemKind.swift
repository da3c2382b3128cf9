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
  case notSettled = "not-settled"
  case noDebate = "no-debate"
  case alreadySubmitted = "already-said"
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
  case panelBusy = "panel-busy"
  case storageFailed = "storage-failed"
  case overloaded = "overloaded"
  case notReady = "not-ready"
  case noLeader = "no-leader"
  case noQuorum = "no-quorum"
  case noFinality = "no-finality"
  case outcomeUnknown = "outcome-unknown"
  case limitReached = "limit-reached"
  case otherChain = "other-chain"
  case cursorExpired = "cursor-expired"
  case questionExpired = "question-expired"
  case erased = "erased"
  case unknownSwarm = "unknown-swarm"
  case swarmExists = "swarm-exists"
  case swarmTerminating = "swarm-terminating"
  case noHosts = "no-hosts"
  case hostsSwarms = "hosts-swarms"
  case changeRefused = "change-refused"
  case claimLost = "claim-lost"
  case messageState = "message-state"
  case isolation = "isolation"
  case signatureRequired = "signature-required"
  case wrongNode = "wrong-node"
  case swarmFull = "swarm-full"
  case confirmationRequired = "confirmation-required"

  /// The relative URI that names the kind (RFC 9457 section 3.1.1).
  package var type: String { "/problems/" + rawValue }

  /// The HTTP status, which is also the problem's status field (RFC 9457).
  package var status: Int {
    switch self {
    case .malformedJSON: 400
    case .unauthenticated: 401
    case .forbidden, .isolation, .signatureRequired: 403
    case .notFound, .unknownSwarm: 404
    case .methodNotAllowed: 405
    case .notAcceptable: 406
    case .alreadyAnswered, .questionClosed, .alreadyResolved, .notSettled, .noDebate,
      .alreadySubmitted,
      .tokenInUse,
      .collectionExists, .wrongPolicy, .recordFull:
      409
    case .versionConflict, .lockTaken, .notHolder, .memberRemoved, .lastVoter, .notLeader: 409
    case .votersMissing, .swarmExists, .swarmTerminating, .noHosts, .hostsSwarms, .claimLost,
      .messageState:
      409
    case .notFinal, .refusedFinally, .otherChain, .changeRefused, .confirmationRequired: 409
    case .cursorExpired, .questionExpired, .erased: 410
    case .payloadTooLarge: 413
    case .unsupportedMediaType: 415
    case .readOnly, .wrongNode: 421
    case .invalid, .idempotencyMismatch: 422
    case .tooManyWrites, .panelBusy: 429
    case .storageFailed: 500
    case .overloaded, .notReady, .noLeader, .noQuorum, .noFinality: 503
    case .outcomeUnknown: 504
    case .limitReached, .swarmFull: 507
    }
  }

  /// The summary, the same for every problem of the kind.
  package var title: String {
    switch self {
    case .malformedJSON: "The body is not valid JSON"
    case .unauthenticated: "A valid bearer token is required"
    case .forbidden, .signatureRequired: "Permission denied"
    case .notFound: "Resource not found"
    case .methodNotAllowed: "Method not allowed"
    case .notAcceptable: "No acceptable media type is available"
    case .alreadyAnswered: "The agent has already submitted a different answer"
    case .questionClosed: "The question no longer accepts answers"
    case .alreadyResolved: "The question already has a different ground truth"
    case .noDebate: "The question is not in the requested debate round"
    case .alreadySubmitted: "The agent has already made a different submission in this round"
    case .tokenInUse: "The token already belongs to an agent"
    case .collectionExists: "The collection exists with a different policy"
    case .wrongPolicy: "The collection's policy does not support this change"
    case .recordFull: "The record is full"
    case .versionConflict: "The key's version does not match"
    case .lockTaken: "Another lease holds the lock"
    case .notHolder: "The lease or fencing token does not hold the lock"
    case .memberRemoved: "The member was removed"
    case .lastVoter: "The last voter cannot be removed"
    case .votersMissing: "Too many of the remaining voters are unreachable"
    case .notLeader: "This node is not the Raft leader"
    case .otherChain: "The cursor belongs to another chain"
    case .confirmationRequired: "The change would remove data at once"
    case .cursorExpired, .questionExpired: "Retention has removed the data"
    case .erased: "The operator has erased the data"
    case .notFinal, .notSettled: "Not finalized yet"
    case .refusedFinally: "The ledger rejected the write"
    case .payloadTooLarge: "The body is too large"
    case .unsupportedMediaType: "The body must be application/json"
    case .readOnly: "The node is read-only"
    case .invalid: "The request is invalid"
    case .idempotencyMismatch: "The idempotency key was used for a different request"
    case .tooManyWrites: "The agent's write rate limit is exceeded"
    case .storageFailed: "Storage failure"
    case .overloaded, .panelBusy: "The node is overloaded"
    case .notReady: "The node is not ready"
    case .noLeader: "No Raft leader accepted the request in time"
    case .noQuorum: "The node cannot reach a majority"
    case .noFinality: "Finality is unavailable on this node"
    case .outcomeUnknown: "The request timed out and the write's outcome is unknown"
    case .limitReached: "A cluster limit is reached"
    case .unknownSwarm: "Swarm not found"
    case .swarmExists: "A swarm with this name exists"
    case .swarmTerminating: "The swarm is being terminated"
    case .hostsSwarms: "The node still hosts swarms"
    case .noHosts, .changeRefused, .messageState: "The cluster cannot make this change"
    case .claimLost: "The claim on the message has ended"
    case .isolation: "Isolation between the swarms forbids this"
    case .wrongNode: "This node does not host the swarm"
    case .swarmFull: "A limit of the swarm is reached"
    }
  }
}
