import Glibc
import Reactor
import ServerTestKit
import ServiceNotices
import Telemetry
import Testing

@Suite struct ServiceManagerTests {
  private let listener: NoticeSocket

  init() throws { listener = try NoticeSocket() }

  private func manager(_ more: ServiceManager.Variable...) throws -> ServiceManager {
    try #require(ServiceManager([("NOTIFY_SOCKET", listener.name)] + more))
  }

  @Test func `without a manager there is nobody to tell`() {
    #expect(ServiceManager([]) == nil)
    #expect(ServiceManager([("WATCHDOG_USEC", "1000")]) == nil)
    for name in ["", "vsock:2:1", "notify"] {
      #expect(ServiceManager([("NOTIFY_SOCKET", name)]) == nil)
    }
  }

  @Test func `a manager listens at a path, too`() throws {
    let path = "/tmp/swarmoracle-test-\(getpid())-\(UInt64.random(in: 0 ... .max))"
    let listener = try NoticeSocket(path: path)
    let manager = try #require(ServiceManager([("NOTIFY_SOCKET", path)]))
    manager.hear(.began("reads"))
    #expect(listener.take() == ["STATUS=reads\nEXTEND_TIMEOUT_USEC=300000000"])
    manager.end()
    #expect(listener.take().first?.hasPrefix("STOPPING=1\nSTATUS=") == true)
  }

  @Test func `a watchdog hears of every turn of the loop, and of nothing else`() throws {
    // The shortest time there is: it is over whenever somebody looks.
    let manager = try manager(("WATCHDOG_USEC", "1"), ("WATCHDOG_PID", "\(getpid())"))
    let loop = try EventLoop()
    manager.follow(loop)
    for _ in 0..<5 {
      // Whatever else the process does, a loop that hangs is silent.
      manager.hear(.advanced)
      manager.hear(.began("something else"))
      #expect(listener.take().isEmpty)
      try loop.runOnce(until: .max)
      #expect(listener.take() == ["WATCHDOG=1"])
    }
  }

  @Test(arguments: [("1", "1"), ("0", "own"), ("soon", "own"), ("-1", "own")])
  func `a watchdog of somebody else, or none, hears nothing`(time: String, process: String) throws {
    let number = process == "own" ? "\(getpid())" : process
    let manager = try manager(("WATCHDOG_USEC", time), ("WATCHDOG_PID", number))
    let loop = try EventLoop()
    manager.follow(loop)
    try loop.runOnce(until: 0)
    #expect(listener.take().isEmpty)
  }

  @Test func `what a full socket did not take is said again, and nobody waits`() throws {
    let manager = try manager()
    let loop = try EventLoop()
    manager.follow(loop)
    // The kernel holds some hundred at most; another one is refused.
    let count = 5_000
    for number in 0..<count { manager.tell(isReady: false, status: "\(number)") }
    manager.tell(isReady: true, status: "serves")
    let held = listener.take()
    #expect(held.count < count)
    manager.tell(isReady: true, status: "serves")
    #expect(listener.take() == ["READY=1\nSTATUS=serves"])
    manager.tell(isReady: true, status: "serves")
    #expect(listener.take().isEmpty)
  }

  @Test func `what a manager says leaves the environment`() async {
    await #expect(processExitsWith: .success) {
      setenv("NOTIFY_SOCKET", "@nobody", 1)
      setenv("WATCHDOG_USEC", "30000000", 1)
      unsetenv("WATCHDOG_PID")
      let manager = ServiceManager.take()
      precondition(manager != nil)
      precondition(getenv("NOTIFY_SOCKET") == nil && getenv("WATCHDOG_USEC") == nil)
      // Nobody listens: nothing comes of it.
      manager?.tell(isReady: true, status: "serves")
      manager?.end()
    }
  }
}
