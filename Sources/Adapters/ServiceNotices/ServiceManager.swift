internal import CPlatform
internal import Glibc
internal import Platform
package import Reactor
internal import Synchronization
package import Telemetry

/// A client of the sd_notify(3) protocol, which reports readiness and status to a service manager
/// such as systemd.
///
/// No call waits. What a socket that is full or gone does not take is said again at the next
/// occasion.
package final class ServiceManager: Sendable {
  /// Something that the environment says.
  package typealias Variable = (name: String, value: String)

  private static let names = ["NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"]
  /// The longest time after which a silent process is taken for one that hangs, in microseconds.
  private static let watchdogMicrosecondsMax: UInt64 = 86_400_000_000

  private let path: String
  private let sender: Int32
  /// How often the loop says that it turns; `nil` when nobody wants to know.
  private let beatNanoseconds: UInt64?
  private let book = Mutex(NoticeBook())

  /// Finds the manager, if there is one, and takes what it has said out of the environment: what
  /// this process starts is not the service. To be called before there are other threads, which
  /// could read the environment meanwhile.
  package static func take() -> ServiceManager? {
    let variables = names.compactMap { name in
      getenv(name).map { Variable(name, String(cString: $0)) }
    }
    for name in names { unsetenv(name) }
    return ServiceManager(variables)
  }

  /// Reads what a manager says; `nil` when it does not say where it listens.
  package init?(_ variables: [Variable]) {
    func value(_ name: String) -> String? { variables.first { $0.name == name }?.value }
    // Other addresses are for the managers of virtual machines.
    guard let path = value("NOTIFY_SOCKET"), path.hasPrefix("/") || path.hasPrefix("@") else {
      return nil
    }
    let sender = cplatform_local_sender()
    guard sender >= 0 else { return nil }
    // What watches another process has merely been inherited.
    let isWatched = value("WATCHDOG_PID").map { $0 == "\(getpid())" } ?? true
    let limit = isWatched ? value("WATCHDOG_USEC").flatMap { UInt64($0) } ?? 0 : 0
    self.path = path
    self.sender = sender
    beatNanoseconds = limit > 0 ? min(limit, ServiceManager.watchdogMicrosecondsMax) * 500 : nil
  }

  deinit { _ = cplatform_close(sender) }

  // MARK: Before the loop runs, and after it

  /// Takes note of work on any thread. Once the loop runs it is none of the manager's business.
  package func hear(_ progress: WorkProgress) {
    let now = SystemClock.nanoseconds
    say { book in
      switch progress {
      case .began(let work): book.begin(work, at: now)
      case .advanced: book.advance(at: now)
      }
    }
  }

  /// Asks for time to close what is open: the loop does not run any more, and the process is about
  /// to start its node again, unless it was told to end.
  package func leaveLoop() {
    book.withLock { $0.enter(.starting) }
    hear(.advanced)
  }

  // MARK: While the loop runs

  /// Lets a loop speak for the process from now on. What a watchdog waits for comes from a timer of
  /// the loop itself, so that one that hangs is silent.
  package func follow(_ loop: EventLoop) {
    book.withLock { $0.enter(.running) }
    guard let beatNanoseconds else { return }
    loop.schedule(at: loop.now()) { [self, unowned loop] in
      beat(loop, every: beatNanoseconds)
    }
  }

  private func beat(_ loop: EventLoop, every period: UInt64) {
    // After one that was lost the next would come too late.
    let pause = send("WATCHDOG=1") ? period : period / 8
    loop.schedule(at: loop.now() + pause) { [self, unowned loop] in beat(loop, every: period) }
  }

  /// Says how the process is, as far as that is new.
  package func tell(isReady: Bool, status: String) {
    say { $0.look(isReady: isReady, status: status) }
  }

  /// Says that the process ends because it was told to.
  package func end() {
    book.withLock { $0.enter(.ending) }
    _ = send("STOPPING=1\nSTATUS=draining requests before stopping")
  }

  // MARK: The socket

  /// Says what is due. What did not arrive was not said.
  private func say(_ next: (inout NoticeBook) -> String?) {
    book.withLock { book in
      var later = book
      if let text = next(&later), send(text) { book = later }
    }
  }

  private func send(_ text: String) -> Bool {
    let bytes = Array(text.utf8)
    return cplatform_local_post(sender, path, bytes, bytes.count) >= 0
  }
}
