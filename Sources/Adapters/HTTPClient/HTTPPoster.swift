internal import Platform
package import Primitives

/// A POST request to a client-supplied URL.
package struct HTTPPost: Sendable {
  /// The caller's identifier for the request.
  package let number: UInt64
  package let url: String
  /// The URL's host.
  package let host: String
  /// The key by which concurrent requests are limited.
  package let queue: String
  package let headers: [HTTPField]
  package let body: [UInt8]

  package init(
    number: UInt64, url: String, host: String, queue: String, headers: [HTTPField],
    body: [UInt8]
  ) {
    self.number = number
    self.url = url
    self.host = host
    self.queue = queue
    self.headers = headers
    self.body = body
  }
}

/// The result of a POST request.
package struct HTTPPostResult: Hashable, Sendable {
  /// A response, or the reason that there was none.
  package enum Outcome: Hashable, Sendable {
    /// The host responded, with any status and optionally `Retry-After`.
    case responded(status: Int, retryAfterSeconds: Int? = nil)
    /// The host name resolves to a forbidden address.
    case addressRefused
    /// No response arrived.
    case failed(HTTPClientError.Reason)
  }

  /// The caller's identifier for the request.
  package let number: UInt64
  package let outcome: Outcome

  package init(number: UInt64, outcome: Outcome) {
    self.number = number
    self.outcome = outcome
  }
}

/// A sender of POST requests in the background.
package protocol HTTPPosting: Sendable {
  /// Queues a request.
  func post(_ post: HTTPPost)
  /// Aborts the requests in flight.
  func stop()
}

/// Sends concurrent POST requests to client-supplied URLs, on a dedicated thread.
///
/// Each address is checked at connect time, which defeats DNS rebinding. Redirects are not
/// followed, proxies are not used, and only a response's status and `Retry-After` are kept.
/// Connections are reused.
package final class HTTPPoster: HTTPPosting {
  /// Starts a poster on the network that the program was given.
  ///
  /// Safe: it is replaced only along with `System`.
  nonisolated(unsafe) package static var start:
    (EgressPolicy, @escaping @Sendable (HTTPPostResult) -> Void) -> any HTTPPosting = {
      HTTPPoster(policy: $0, onComplete: $1)
    }

  /// The maximum number of requests in flight; further ones are queued.
  package static let postsMax = 64
  /// The maximum number of requests in flight per queue, so that a slow receiver delays only its
  /// own requests.
  package static let postsPerQueueMax = 4

  private let inbox: PostInbox
  private let thread: WorkerThread

  /// Starts the thread. `onComplete` is called on it once per request, unless `stop` comes first.
  ///
  /// - Parameters:
  ///   - policy: The allowed hosts.
  ///   - timeoutMilliseconds: The timeout of a request, from DNS lookup to the complete response.
  ///   - onComplete: Receives each request's result.
  package init(
    policy: EgressPolicy, timeoutMilliseconds: Int = 15_000,
    onComplete: @escaping @Sendable (HTTPPostResult) -> Void
  ) {
    let inbox = PostInbox()
    self.inbox = inbox
    thread = WorkerThread {
      PostLoop(inbox, policy, timeoutMilliseconds: timeoutMilliseconds, onComplete: onComplete)
        .run()
    }
  }

  /// Queues a request.
  package func post(_ post: HTTPPost) { inbox.add(post) }

  /// Aborts the requests in flight and stops the thread.
  package func stop() {
    inbox.close()
    thread.join()
  }
}
