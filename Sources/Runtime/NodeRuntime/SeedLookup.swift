internal import Configuration
internal import Platform
internal import Reactor

/// Resolves the seeds' host names on a thread that may block on DNS.
final class SeedLookup {
  private let seeds: [SeedAddress]
  private var results: Mailbox<[SocketAddress]>?
  /// The thread of the lookup in progress.
  private var thread: WorkerThread?

  /// `onResolved` receives the addresses on the event loop.
  init(_ seeds: [SeedAddress], _ loop: EventLoop, onResolved: @escaping ([SocketAddress]) -> Void) {
    self.seeds = seeds
    results = loop.makeMailbox(limit: 1) { [weak self] (addresses: [[SocketAddress]]) in
      self?.thread?.join()
      self?.thread = nil
      onResolved(Array(addresses.joined()))
    }
  }

  /// Resolves all names, unless a lookup is in progress.
  func begin() {
    guard !seeds.isEmpty, thread == nil, let results else { return }
    thread = WorkerThread { [seeds] in
      // The mailbox cannot be full: the next lookup starts only after this result is consumed.
      _ = results.post(seeds.flatMap { HostLookup.addresses(of: $0.host, port: $0.port) })
    }
  }
}
