internal import Primitives
internal import HTTPClient
internal import Platform
internal import Synchronization

/// Reads a stream of server-sent events, and resumes it at the next node when it breaks.
///
/// Only the last event of a batch carries a cursor, and a node resends a batch that was cut off.
/// Events are therefore held until their batch is complete, so that none is delivered twice.
final class EventFollower {
  /// The deadline of a connection, which libcurl's progress callback checks.
  private final class Watchdog: Sendable {
    private let deadline = Atomic(0)

    var hasExpired: Bool { SystemClock.milliseconds > deadline.load(ordering: .relaxed) }

    func allow(milliseconds: Int) {
      deadline.store(SystemClock.milliseconds + milliseconds, ordering: .relaxed)
    }
  }

  /// Nodes send something at least every 15 seconds.
  private static let silenceMilliseconds = 40_000
  private static let heldBytesMax = 64 << 20
  private static let refusalBytesMax = 64 << 10

  /// From where to resume.
  private(set) var cursor: String?
  private let client: APIClient
  private let path: String
  private let timeoutMilliseconds: Int
  private let isCancelled: @Sendable () -> Bool
  /// Whether the last connection carried an event or a bookmark.
  private var hasProgressed = false

  init(
    client: APIClient, path: String, after cursor: String?, timeoutMilliseconds: Int,
    isCancelled: @escaping @Sendable () -> Bool
  ) {
    self.client = client
    self.path = path
    self.cursor = cursor
    self.timeoutMilliseconds = timeoutMilliseconds
    self.isCancelled = isCancelled
  }

  /// Calls `body` for each event until it returns `false` or the stream is cancelled.
  func run(_ body: @escaping (EventFrames.Frame) throws -> Bool) throws {
    let persistence = RetryPolicy.lasting(milliseconds: timeoutMilliseconds)
    var patience = persistence.patience
    var failures = 0
    while !isCancelled() {
      guard let trouble = try connect(persistence, body), !isCancelled() else { return }
      if client.forgetPosition(after: trouble) { continue }
      (trouble as? APIRefusal).map(client.follow)
      let isElsewhere = (trouble as? APIRefusal)?.kind == "wrong-node"
      guard
        isElsewhere || trouble is SwarmUnreachable || persistence.consequence(of: trouble) != .final
      else {
        throw trouble
      }
      if hasProgressed { patience = persistence.patience }
      client.turn()
      failures += 1
      if failures % client.endpoints.count == 0, !patience.pause() { throw trouble }
    }
  }

  /// Reads one connection; returns why it broke, or `nil` when `body` has had enough.
  private func connect(
    _ persistence: RetryPolicy, _ body: @escaping (EventFrames.Frame) throws -> Bool
  ) throws -> (any Error)? {
    let watchdog = Watchdog()
    watchdog.allow(milliseconds: persistence.tryMilliseconds)
    let connection = APIClient.connection(trusting: client.authorityFile) { [isCancelled] in
      watchdog.hasExpired || isCancelled()
    }
    var headers = client.commonHeaders + [HTTPField("Accept", "text/event-stream")]
    if let cursor { headers.append(HTTPField("Last-Event-ID", cursor)) }
    let node = client.endpoints[client.preferred]
    var frames = EventFrames()
    var held: [EventFrames.Frame] = []
    var start: [UInt8] = []
    var outcome: Result<Bool, any Error> = .success(true)
    hasProgressed = false
    let trouble: any Error
    do {
      let url = APIClient.url(of: path, at: node)
      let response = try connection.stream(url: url, headers: headers) { [self] bytes in
        // The status is known only afterwards, so what may be a problem document is kept.
        start += bytes.prefix(EventFollower.refusalBytesMax - start.count)
        outcome = Result { try deliver(frames.feed(bytes), holding: &held, to: body) }
        watchdog.allow(milliseconds: EventFollower.silenceMilliseconds)
        if case .success(true) = outcome { return true }
        return false
      }
      trouble =
        response.status == 200
        ? SwarmUnreachable(description: "\(node): the stream ended")
        : APIRefusal(status: response.status, body: start)
    } catch let failure {
      let isSilent = failure.reason == .cancelled
      trouble = isSilent ? SwarmUnreachable(description: "\(node): the stream timed out") : failure
    }
    return try outcome.get() ? trouble : nil
  }

  private func deliver(
    _ frames: [EventFrames.Frame], holding held: inout [EventFrames.Frame],
    to body: (EventFrames.Frame) throws -> Bool
  ) throws -> Bool {
    for frame in frames {
      hasProgressed = true
      if frame.type != "bookmark" && !frame.data.isEmpty { held.append(frame) }
      guard frame.cursor != nil || frame.type == "compacted" || isState(frame, held) else {
        continue
      }
      let batch = held
      held = []
      for (index, event) in batch.enumerated() {
        if index == batch.count - 1 { cursor = frame.cursor ?? cursor }
        guard try body(event) else { return false }
      }
      cursor = frame.cursor ?? cursor
    }
    guard held.reduce(0, { $0 + $1.data.count }) <= EventFollower.heldBytesMax else {
      throw SwarmUnreachable(description: "a batch exceeds \(EventFollower.heldBytesMax) bytes")
    }
    return true
  }

  /// Whether the event stands alone: states and `reset` have no `id`, and no cursor follows them.
  private func isState(_ frame: EventFrames.Frame, _ held: [EventFrames.Frame]) -> Bool {
    struct Identity: Decodable {
      let id: String?
      let revision: Int?
    }
    // What is not JSON is delivered at once, and fails there.
    let identity = try? Coding.decode(frame.data, as: Identity.self)
    return held.count == 1 && identity?.id == nil && identity?.revision == nil
  }
}
