import Configuration
import Testing

@Suite struct SeedAddressTests {
  @Test(
    arguments: [
      ("127.0.0.1:4001", "127.0.0.1", 4001), ("[::1]:1", "::1", 1), ("[::0001]:1", "::1", 1),
      ("localhost:26531", "localhost", 26531),
      ("node-2.swarm_1.example.:65535", "node-2.swarm_1.example.", 65535),
      (" node-2:4001\r\n", "node-2", 4001), ("3com:1", "3com", 1),
    ] as [(String, String, UInt16)])
  func `is a host name or IP address with a port`(text: String, host: String, port: UInt16) throws {
    let seed = try #require(SeedAddress(text))
    #expect(seed.host == host)
    #expect(seed.port == port)
    #expect(SeedAddress(seed.description) == seed)
  }

  @Test(arguments: [
    "", ":", "node", "node:", ":4001", "node:0", "node:65536", "node:+1", "node:x", "no de:1",
    "::1:4001", "300.1.1.1:1", "127.1:1", "0.0.0.0:1", "[::]:1", "http://node:1", "nöde:1",
    String(repeating: "a", count: 254) + ":1",
  ])
  func `rejects malformed strings`(text: String) {
    #expect(SeedAddress(text) == nil)
  }

  @Test func `is parsed from a list with commas and whitespace`() throws {
    let seeds = try SeedAddress.list(" a:1, b:2 ,,a:1\n")
    #expect(seeds.map(\.description) == ["a:1", "b:2"])
    #expect(throws: SeedAddress.ParseError.self) { try SeedAddress.list("a:1, b ,c:3") }
    #expect(try SeedAddress.list(" ").isEmpty)
  }
}
