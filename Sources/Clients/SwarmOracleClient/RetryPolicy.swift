internal import HTTPClient

/// How much trouble a client takes for one answer.
package struct RetryPolicy: Sendable {
  /// What follows from trouble.
  enum Consequence {
    /// The same request would fare no better.
    case final
    /// It may pass at this node.
    case wait
    /// Another node is asked.
    case leave
  }

  /// Milliseconds for one try at one node.
  package private(set) var tryMilliseconds: Int
  /// Milliseconds after which trouble is final; with 0 each node is tried once.
  package private(set) var milliseconds = 0
  /// The first pause between two rounds of all nodes, in milliseconds.
  private(set) var pauseMillisecondsMin = 2
  /// The longest pause between two rounds of all nodes, in milliseconds.
  private(set) var pauseMillisecondsMax = 100
  /// Whether a node that timed out gets twice as long the next time.
  private var triesGrow = false
  /// Statuses that may pass at the same node.
  private var waited: Set<Int> = []
  /// Statuses of a node that cannot help now.
  private var left: Set<Int> = []
  /// Kinds of refusals that do not pass, whatever their status.
  private var hopeless: Set<String> = []

  /// What people and their programs get: each node that is gone is passed over, once, and whatever
  /// one says is said.
  package static let once = RetryPolicy(tryMilliseconds: 30_000)

  /// A look at a node that may be gone, starting or standing still; whoever waits looks again.
  package static func look(milliseconds: Int) -> RetryPolicy {
    RetryPolicy(tryMilliseconds: milliseconds)
  }

  /// What it takes while nodes die and return.
  ///
  /// An agent or a question that was registered elsewhere may not have arrived yet (401, 404), and
  /// a write may not have reached its level (504). A node that has too much to do, or no quorum,
  /// has done nothing (503 with `Retry-After`): another one may be able to.
  package static let patient: RetryPolicy = {
    // A try takes longer than a node does before it says that it does not know.
    var persistence = RetryPolicy(tryMilliseconds: 8_000)
    persistence.milliseconds = 20_000
    persistence.waited = [401, 404, 504]
    persistence.left = [500, 503]
    return persistence
  }()

  /// For a write that is repeated, node after node, until it is confirmed. Nodes are told to give
  /// up after `tryMilliseconds`; whatever else they say than that they could not do it is final.
  package static func stubborn(tryMilliseconds: Int) -> RetryPolicy {
    var persistence = RetryPolicy(tryMilliseconds: 2 * tryMilliseconds)
    persistence.milliseconds = 60_000
    persistence.pauseMillisecondsMax = 5
    persistence.left = [503, 504]
    return persistence
  }

  /// For programs that want a result, of nodes that may be far away.
  ///
  /// An attempt outlasts the node's own timeout by three seconds. The time that the request asks
  /// the node to wait, as for a lock, is added to each attempt and to the whole call.
  package static func lasting(
    milliseconds: Int, nodeTimeoutMilliseconds: Int = 5_000, waitMilliseconds: Int = 0
  ) -> RetryPolicy {
    let attempt = min(nodeTimeoutMilliseconds + 3_000, milliseconds)
    var persistence = RetryPolicy(tryMilliseconds: attempt + waitMilliseconds)
    persistence.milliseconds = milliseconds + waitMilliseconds
    persistence.triesGrow = true
    persistence.pauseMillisecondsMin = 500
    persistence.pauseMillisecondsMax = 8_000
    persistence.left = [500, 502, 503, 504]
    persistence.hopeless = ["no-finality"]
    return persistence
  }

  private init(tryMilliseconds: Int) {
    self.tryMilliseconds = tryMilliseconds
  }

  /// The backoff of one call, starting now.
  var patience: Backoff {
    Backoff(
      milliseconds: milliseconds, pauseMin: pauseMillisecondsMin, pauseMax: pauseMillisecondsMax)
  }

  /// The timeout of an attempt at a node that has timed out before during this call.
  package func attemptMilliseconds(afterTimeouts count: Int, left: Int) -> Int {
    guard triesGrow else { return tryMilliseconds }
    return max(tryMilliseconds, min(tryMilliseconds << min(count, 10), left))
  }

  /// What follows from an error of a request.
  func consequence(of trouble: any Error) -> Consequence {
    switch trouble {
    case let refusal as APIRefusal where hopeless.contains(refusal.kind): .final
    case let refusal as APIRefusal:
      waited.contains(refusal.status) ? .wait : left.contains(refusal.status) ? .leave : .final
    case let failure as HTTPClientError:
      switch failure.reason {
      case .cannotConnect, .connectionLost: .leave
      // Who tries once has waited long enough.
      case .timedOut: milliseconds > 0 ? .leave : .final
      case .responseTooLarge, .tls, .cancelled, .other: .final
      }
    default: .final
    }
  }
}
