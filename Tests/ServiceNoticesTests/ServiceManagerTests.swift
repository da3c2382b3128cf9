import Glibc
import Reactor
import ServerTestKit
import ServiceNotices
import Telemetry
import Testing

@Suite struct ServiceManagerTests {
  private let listener: NoticeSocket

  init() throws { listener = try NoticeSocket() }

  private func manager(_ extraVariables: ServiceNotifier.Variable...) throws -> ServiceNotifier {
    try #require(ServiceNotifier([("NOTIFY_SOCKET", listener.name)] + extraVariables))
  }

  @Test func `notifications are disabled without a valid NOTIFY_SOCKET`() {
    #expect(ServiceNotifier([]) == nil)
    #expect(ServiceNotifier([("WATCHDOG_USEC", "1000")]) == nil)
    for name in ["", "vsock:2:1", "notify"] {
      #expect(ServiceNotifier([("NOTIFY_SOCKET", name)]) == nil)
    }
  }

  @Test func `NOTIFY_SOCKET can be a file system path`() throws {
    let path = "/tmp/swarmoracle-test-\(getpid())-\(UInt64.random(in: 0 ... .max))"
    let listener = try NoticeSocket(path: path)
    let manager = try #require(ServiceNotifier([("NOTIFY_SOCKET", path)]))
    manager.reportProgress(.began("reads"))
    #expect(listener.drain() == ["STATUS=reads\nEXTEND_TIMEOUT_USEC=300000000"])
    manager.reportStopping()
    #expect(listener.drain().first?.hasPrefix("STOPPING=1\nSTATUS=") == true)
  }

  @Test func `only event loop iterations ping the watchdog`() throws {
    // The minimum interval, so a ping is due in every iteration.
    let manager = try manager(("WATCHDOG_USEC", "1"), ("WATCHDOG_PID", "\(getpid())"))
    let loop = try EventLoop()
    manager.attach(loop)
    for _ in 0..<5 {
      // Other activity in the process must not hide a hung loop.
      manager.reportProgress(.advanced)
      manager.reportProgress(.began("something else"))
      #expect(listener.drain().isEmpty)
      try loop.runOnce(until: .max)
      #expect(listener.drain() == ["WATCHDOG=1"])
    }
  }

  @Test(arguments: [("1", "1"), ("0", "own"), ("soon", "own"), ("-1", "own")])
  func `an invalid or foreign watchdog is not pinged`(time: String, process: String) throws {
    let number = process == "own" ? "\(getpid())" : process
    let manager = try manager(("WATCHDOG_USEC", time), ("WATCHDOG_PID", number))
    let loop = try EventLoop()
    manager.attach(loop)
    try loop.runOnce(until: 0)
    #expect(listener.drain().isEmpty)
  }

  @Test func `a notification that a full socket drops is retried, without blocking`() throws {
    let manager = try manager()
    let loop = try EventLoop()
    manager.attach(loop)
    // The kernel queues at most a few hundred datagrams and rejects the rest.
    let count = 5_000
    for number in 0..<count { manager.report(isReady: false, status: "\(number)") }
    manager.report(isReady: true, status: "serves")
    let queued = listener.drain()
    #expect(queued.count < count)
    manager.report(isReady: true, status: "serves")
    #expect(listener.drain() == ["READY=1\nSTATUS=serves"])
    manager.report(isReady: true, status: "serves")
    #expect(listener.drain().isEmpty)
  }

  @Test func `the service manager's variables are removed from the environment`() async {
    await #expect(processExitsWith: .success) {
      setenv("NOTIFY_SOCKET", "@nobody", 1)
      setenv("WATCHDOG_USEC", "30000000", 1)
      unsetenv("WATCHDOG_PID")
      let manager = ServiceNotifier.takeFromEnvironment()
      precondition(manager != nil)
      precondition(getenv("NOTIFY_SOCKET") == nil && getenv("WATCHDOG_USEC") == nil)
      // Without a listener, these calls have no effect.
      manager?.report(isReady: true, status: "serves")
      manager?.reportStopping()
    }
  }
}
