import Glibc
import Platform
import ProgramTestKit
import Reactor
import Testing

@Suite struct FakeServerTests {
  /// Failover tests need a stopped server's address to stay down while other tests start theirs.
  @Test func `a stopped server keeps its port`() throws {
    let server = try FakeServer([(200, "{}")])
    server.stop()
    var address = SocketAddress.loopback.withPort(server.port).kernelAddress
    let result = System.sockets.reserve(&address, isTCP: true, isReusable: false)
    #expect(result == -EADDRINUSE)
    withExtendedLifetime(server) {}
  }
}
