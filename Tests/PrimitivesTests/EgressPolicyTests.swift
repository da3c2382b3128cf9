import Primitives
import Testing

struct EgressPolicyTests {
  @Test(
    arguments: [
      ("192.0.2.1", [192, 0, 2, 1]),
      ("::1", [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]),
      ("2001:db8::5:0:A", [0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 5, 0, 0, 0, 0xa]),
      ("1:2:3:4:5:6:7:8", [0, 1, 0, 2, 0, 3, 0, 4, 0, 5, 0, 6, 0, 7, 0, 8]),
    ] as [(String, [UInt8])])
  func `an IP address parses to its bytes`(text: String, bytes: [UInt8]) throws {
    let address = try #require(InternetAddress(bytes))
    #expect(InternetAddress(text) == address)
  }

  @Test(arguments: [
    "", "1.2.3", "1.2.3.4.5", "01.2.3.4", "1.2.3.256", "1.2.3.+4", "0x7f.0.0.1", "2130706433", ":",
    ":::", "1::2::3", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9", "::12345", "::g", "::1.2.3.4",
    "fe80::1%1",
    "1:2:3:4:5:6:7::8", "١.1.1.1",
  ])
  func `malformed and ambiguous addresses are rejected`(text: String) {
    #expect(InternetAddress(text) == nil)
  }

  @Test func `private and special-purpose addresses are not public`() throws {
    // The first and the last address of each network, and their neighbours outside.
    for (first, last, before, after) in [
      ("10.0.0.0", "10.255.255.255", "9.255.255.255", "11.0.0.0"),
      ("127.0.0.0", "127.255.255.255", "126.255.255.255", "128.0.0.0"),
      ("169.254.0.0", "169.254.255.255", "169.253.255.255", "169.255.0.0"),
      ("172.16.0.0", "172.31.255.255", "172.15.255.255", "172.32.0.0"),
      ("192.168.0.0", "192.168.255.255", "192.167.255.255", "192.169.0.0"),
      ("100.64.0.0", "100.127.255.255", "100.63.255.255", "100.128.0.0"),
    ] {
      #expect(try [first, last].map(isPublic) == [false, false], "\(first)")
      #expect(try isPublic(before) && isPublic(after), "\(first)")
    }
    for text in [
      "0.0.0.0", "224.0.0.1", "255.255.255.255", "::", "::1", "fe80::1", "fd00::1", "ff02::1",
      // IPv4 addresses embedded in IPv6.
      "::ffff:7f00:1", "64:ff9b::7f00:1", "64:ff9b::a00:1", "2002:7f00:1::",
    ] {
      #expect(try isPublic(text) == false, "\(text)")
    }
    for text in ["64:ff9b::b00:1", "2600::1"] { #expect(try isPublic(text), "\(text)") }
  }

  private func isPublic(_ text: String) throws -> Bool {
    try #require(InternetAddress(text), "\(text)").isPublic
  }

  @Test func `host names are lowercase and never numeric`() {
    for name in ["localhost", "a.b-c.example", "xn--bcher-kva.example", "1.example"] {
      #expect(EgressPolicy.isHostname(name), "\(name)")
    }
    let long = String(repeating: "a", count: 64)
    for name in [
      "", ".", "a.", ".a", "a..b", "A.b", "-a.b", "a-.b", "a b", "a/b", "1", "127.1", "a.0x7f",
      long,
      Array(repeating: "abc", count: 64).joined(separator: "."), "bücher.example",
    ] {
      #expect(!EgressPolicy.isHostname(name), "\(name)")
    }
  }

  @Test func `non-public hosts are allowed only if they are on the allowlist`() throws {
    let own = try #require(InternetAddress("203.0.114.9"))
    let policy = try #require(
      EgressPolicy(allowing: ["hooks.internal", "10.1.0.0/16", "fd00::/8"], ownAddresses: [own]))
    func allows(_ address: String, _ host: String = "a.example") throws -> Bool {
      policy.allows(try #require(InternetAddress(address)), of: host)
    }
    #expect(try allows("10.1.2.3") && allows("fd12::1") && allows("127.0.0.1", "hooks.internal"))
    #expect(try ["10.2.0.1", "127.0.0.1", "::ffff:a01:203"].allSatisfy { try allows($0) == false })
    // A node never posts to any of its own addresses.
    #expect(try allows("203.0.114.8") && !allows("203.0.114.9"))
    let other = try #require(InternetAddress("203.0.114.8"))
    #expect(!policy.allows(other, of: "a.example", excluding: [other]))
    #expect(policy.isAllowlisted("hooks.internal") && policy.isAllowlisted("10.1.9.9"))
    #expect(!policy.isAllowlisted("10.2.0.1") && !policy.isAllowlisted("internal"))
  }

  @Test(arguments: [
    "", "A", "10.0.0.1/8", "10.0.0.0/33", "10.0.0.0/08", "fd00::/129", "a/8", "*.b",
  ])
  func `an entry that is neither a host nor a network is rejected`(entry: String) {
    #expect(EgressPolicy(allowing: [entry]) == nil)
  }
}
