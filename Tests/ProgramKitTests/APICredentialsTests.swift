import Platform
import Configuration
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct `The credentials of a command` {
  @Test(arguments: [
    ("https://192.0.2.1:8001", true), ("http://127.0.0.1:8001", true), ("[::1]:8001", true),
    ("http://192.0.2.1:8001", false), ("http://127.example:8001", false),
  ])
  func `keep a token that was found off the network`(endpoint: String, isSent: Bool) throws {
    let directory = try TestDirectory()
    let token = OperatorToken.generate()
    try token.create(at: directory.file("operator.token"))
    let place = Files.parent(of: directory.file("operator.token"))
    let found = APICredentials().completed(from: place)
    #expect(found.token(for: [endpoint]) == (isSent ? token.text : nil))
    let given = APICredentials(token: "so_given").completed(from: place)
    #expect(given.token(for: [endpoint]) == "so_given")
  }

  @Test func `reach founders by the scheme of the node that lists them`() {
    for scheme in ["http", "https"] {
      let url = APICredentials.url(ofMember: "192.0.2.2:8001", listedBy: "\(scheme)://a:1")
      #expect(url == "\(scheme)://192.0.2.2:8001")
    }
  }
}
