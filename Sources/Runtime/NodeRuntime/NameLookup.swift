internal import Configuration
internal import Platform
internal import Reactor

/// A resolver of host names, each on a thread that may block on DNS.
final class NameLookup {
  private typealias Resolution = (name: SeedAddress, addresses: [SocketAddress])

  /// The limit on concurrent lookups. A slow name delays the others only beyond it.
  private static let threadsMax = 8

  private var results: Mailbox<Resolution>?
  private var threads: [SeedAddress: WorkerThread] = [:]
  private var queue: [SeedAddress] = []

  /// `onResolved` runs on the event loop, with no address if the lookup has failed.
  init(_ loop: EventLoop, onResolved: @escaping (SeedAddress, [SocketAddress]) -> Void) {
    results = loop.makeMailbox(limit: Self.threadsMax) { [weak self] (resolutions: [Resolution]) in
      guard let self else { return }
      for (name, addresses) in resolutions {
        threads.removeValue(forKey: name)?.join()
        onResolved(name, addresses)
      }
      resolve([])
    }
  }

  /// Resolves the names that are not being resolved already.
  func resolve(_ names: [SeedAddress]) {
    for name in names where threads[name] == nil && !queue.contains(name) { queue.append(name) }
    while threads.count < Self.threadsMax, !queue.isEmpty, let results {
      let name = queue.removeFirst()
      // The mailbox has room for the result of every thread.
      threads[name] = WorkerThread {
        _ = results.post((name, HostLookup.addresses(of: name.host, port: name.port)))
      }
    }
  }
}
