internal import Platform
package import Primitives

/// Something that is posted to a host which a client has named.
package struct HTTPPost: Sendable {
  /// Its sender's number for it.
  package let number: UInt64
  /// Where it goes.
  package let url: String
  /// The host there, as the URL names it.
  package let host: String
  /// Of posts with the same line few go at a time.
  package let line: String
  /// The header fields.
  package let headers: [HTTPField]
  /// What is posted.
  package let body: [UInt8]

  package init(
    number: UInt64, url: String, host: String, line: String, headers: [HTTPField],
    body: [UInt8]
  ) {
    self.number = number
    self.url = url
    self.host = host
    self.line = line
    self.headers = headers
    self.body = body
  }
}

/// What came of a post.
package struct HTTPPostEnd: Hashable, Sendable {
  /// The ways in which it can end.
  package enum Outcome: Hashable, Sendable {
    /// The host answered with a status, whichever, and perhaps the seconds of `Retry-After`.
    case answered(status: Int, retryAfterSeconds: Int? = nil)
    /// The host's name leads to an address that the node does not connect to.
    case addressRefused
    /// No answer came.
    case failed(HTTPClientError.Reason)
  }

  /// The number that its sender gave it.
  package let number: UInt64
  /// How it ended.
  package let outcome: Outcome

  package init(number: UInt64, outcome: Outcome) {
    self.number = number
    self.outcome = outcome
  }
}

/// Posts to hosts that clients have named, many at a time, on a thread of its own.
///
/// Each address is judged when a connection to it is made, so that no name server can lead the node
/// elsewhere after its host was found harmless. Redirects are not followed, proxies not used, and
/// of answers only the status and `Retry-After` are kept. Connections stay open for the next post.
package final class HTTPPoster: Sendable {
  /// Posts that are under way at once; more wait.
  package static let postsMax = 64
  /// Those of one line: whoever answers slowly holds up its own line and no other.
  package static let postsPerLineMax = 4

  private let inbox: PostInbox
  private let thread: WorkerThread

  /// Starts the thread. `onEnd` is called there, once for each post, unless `stop` comes before.
  ///
  /// - Parameters:
  ///   - rules: Which hosts may be connected to.
  ///   - timeoutMilliseconds: What a post may take, from looking up its host to the whole answer.
  ///   - onEnd: Hears what came of a post.
  package init(
    rules: EgressPolicy, timeoutMilliseconds: Int = 15_000,
    onEnd: @escaping @Sendable (HTTPPostEnd) -> Void
  ) {
    let inbox = PostInbox()
    self.inbox = inbox
    thread = WorkerThread {
      PostLoop(inbox, rules, timeoutMilliseconds: timeoutMilliseconds, onEnd: onEnd).run()
    }
  }

  /// Posts something as soon as its turn comes.
  package func post(_ post: HTTPPost) { inbox.add(post) }

  /// Gives up what is under way and ends the thread.
  package func stop() {
    inbox.close()
    thread.join()
  }
}
