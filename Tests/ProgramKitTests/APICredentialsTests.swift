import Platform
import Configuration
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct APICredentialsTests {
  @Test(arguments: [
    ("https://192.0.2.1:8001", true), ("http://127.0.0.1:8001", true), ("[::1]:8001", true),
    ("http://192.0.2.1:8001", false), ("http://127.example:8001", false),
  ])
  func `never send a discovered token to a remote host in plaintext`(endpoint: String, isSent: Bool)
    throws
  {
    let directory = try TestDirectory()
    let token = OperatorToken.generate()
    try token.create(at: directory.file("operator.token"))
    let parent = Files.parent(of: directory.file("operator.token"))
    let discovered = APICredentials().completed(from: parent)
    #expect(discovered.token(for: [endpoint]) == (isSent ? token.text : nil))
    let explicit = APICredentials(token: "so_given").completed(from: parent)
    #expect(explicit.token(for: [endpoint]) == "so_given")
  }

  @Test func `address members with the URL scheme of the node that lists them`() {
    for scheme in ["http", "https"] {
      let url = APICredentials.url(ofMember: "192.0.2.2:8001", listedBy: "\(scheme)://a:1")
      #expect(url == "\(scheme)://192.0.2.2:8001")
    }
  }
}
