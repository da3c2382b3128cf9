internal import Configuration
internal import Platform
internal import Reactor

/// Finds out where seeds are, on a thread that may wait for name servers.
final class SeedLookup {
  private let seeds: [SeedAddress]
  private var answers: Mailbox<[SocketAddress]>?
  /// Looks the names up, while it does.
  private var thread: WorkerThread?

  /// Hands what the names lead to over to `found`, on the loop.
  init(_ seeds: [SeedAddress], _ loop: EventLoop, found: @escaping ([SocketAddress]) -> Void) {
    self.seeds = seeds
    answers = loop.makeMailbox(limit: 1) { [weak self] (addresses: [[SocketAddress]]) in
      self?.thread?.join()
      self?.thread = nil
      found(Array(addresses.joined()))
    }
  }

  /// Looks all names up, unless that is under way.
  func begin() {
    guard !seeds.isEmpty, thread == nil, let answers else { return }
    thread = WorkerThread { [seeds] in
      // There is room: the next lookup begins after this answer was taken.
      _ = answers.post(seeds.flatMap { HostLookup.addresses(of: $0.host, port: $0.port) })
    }
  }
}
