import Configuration
import Encryption
import NodeRuntime
import Platform
import Telemetry
import Testing

struct KeyRotatorTests {
  @Test(arguments: [(90, 89, 1), (90, 91, 2), (0, 9_999, 1)] as [(Int, UInt64, UInt32)])
  func `a key is rotated when it is due`(setting: Int, days: UInt64, number: UInt32) throws {
    let directory = try Files.makeUniqueDirectory("swarmoracle-test", in: "/tmp")
    defer { try? Files.removeTree(directory) }
    let address = try #require(NetworkAddress("127.0.0.1:1"))
    var settings = NodeSettings(name: "node", transport: address, api: address)
    settings.keyRotationDays = setting
    let node = NodeEncryption(directory, settings)
    try node.prepare(under: .loadOrGenerate("\(directory)/master.key"))
    let age = Monitor<UInt64?>(days * 86_400_000)
    let rotator = KeyRotator(node, .silent) {
      SystemClock.wallMilliseconds + (age.update { $0.take() } ?? 0)
    }
    defer { rotator.stop() }
    // A request is served after the first round of maintenance.
    #expect(try rotator.rotate("main", waits: true) == 1)
    let keys = try node.scopes.map { try Keyring.open($0.directory).keys }
    #expect(keys.map(\.number) == [number, number + 1] && !keys.contains { $0.isRotating })
  }
}
