import CommandLineTool
import Configuration
import JSONText
import ProgramTestKit
import Testing

@Suite struct SettingsTests {
  private let tool = Tool.standard { _ in 0 }

  @Test func `are listed, and changed one at a time`() throws {
    let directory = try TestDirectory()
    let token = directory.file("operator.token")
    try SecretText.write("so_operator\n", to: token)
    let server = try FakeServer { request in
      request.method == "PUT"
        ? (200, #"{"setting":"writesPerMinute","value":60}"#)
        : (200, #"{"settings":{"votersMax":5,"writesPerMinute":0}}"#)
    }
    defer { server.stop() }
    let options = ["--api", server.url, "--token-file", token]
    let listed = Transcript()
    #expect(tool.run(["settings"] + options, console: listed.console()) == 0)
    #expect(
      listed.output == "SETTING          VALUE\nvotersMax            5\nwritesPerMinute      0\n")
    let changed = Transcript()
    let status = tool.run(
      ["settings", "writesPerMinute", "60"] + options, console: changed.console())
    #expect(status == 0, "\(changed.errors)")
    #expect(changed.output == "SETTING          VALUE\nwritesPerMinute     60\n")
    let request = try #require(server.requests.last)
    #expect(request.method == "PUT" && request.path == "/v1/settings/writesPerMinute")
    #expect(try JSONValue.parse(Array(request.body.utf8))["value"]?.integer == 60)
  }

  @Test(arguments: [("registration", "operator"), ("reads", "token"), ("keys", "owned")])
  func `accept named values`(name: String, value: String) throws {
    let directory = try TestDirectory()
    let token = directory.file("operator.token")
    try SecretText.write("so_operator\n", to: token)
    let server = try FakeServer { _ in (200, #"{"setting":"\#(name)","value":"\#(value)"}"#) }
    defer { server.stop() }
    let result = tool.transcript(
      "settings", name, value, "--api", server.url, "--token-file", token)
    #expect(result.status == 0 && result.output.hasSuffix(" \(value)\n"), "\(result)")
    #expect(server.requests.last?.body == #"{"value":"\#(value)"}"#)
  }

  @Test func `confirm a retention period that removes data only with --yes`() throws {
    let refusal = #"{"type":"/problems/confirmation-required","detail":"removes 35; set confirm"}"#
    let node = try ScriptedNode { request in
      request.body.contains(#""confirm":true"#)
        ? (200, #"{"setting":"retentionSeconds","value":3}"#) : (409, refusal)
    }
    let refused = node.run("settings retentionSeconds 3")
    #expect(refused.status == 1 && node.calls.count == 1)
    #expect(refused.errors.contains("removes 35; nothing was changed: to accept that, add --yes"))
    let accepted = node.run("settings retentionSeconds 3 --yes")
    #expect(accepted.status == 0 && accepted.errors == "removes 35\n", "\(accepted)")
  }

  @Test func `accept recipients in several list formats, and never send a secret`() throws {
    let directory = try TestDirectory()
    let token = directory.file("operator.token")
    try SecretText.write("so_operator\n", to: token)
    let server = try FakeServer { _ in (200, #"{"setting":"backupRecipients","value":[]}"#) }
    defer { server.stop() }
    func set(_ values: [String]) -> (status: Int32, output: String, errors: String) {
      let transcript = Transcript()
      let options = ["--api", server.url, "--token-file", token]
      let status = tool.run(
        ["settings", "backupRecipients"] + values + options, console: transcript.console())
      return (status, transcript.output, transcript.errors)
    }
    let secret = ArchiveSecret.generate()
    let (one, two) = (secret.recipient.text, ArchiveSecret.generate().recipient.text)
    #expect(set([secret.text]).errors.contains("this is a secret"))
    #expect(server.requests.isEmpty)
    for values in [[one, two], ["\(one), \(two)"], [#"["\#(one)","\#(two)"]"#]] {
      #expect(set(values).status == 0)
      #expect(server.requests.last?.body == #"{"value":["\#(one)","\#(two)"]}"#)
    }
    #expect(set(["none"]).output.contains("backupRecipients   none"))
    #expect(server.requests.last?.body == #"{"value":[]}"#)
  }

  @Test(arguments: [
    (["backupRecipients", ""], "VALUE is empty"),
    (["votersMax", "3", "5"], "accepts only one VALUE"),
    (["writesPerMinute"], "the new VALUE is missing"),
    (["writesPerMinute", "many"], "VALUE is 'many': expected a whole number"),
    (["reads", "1"], "VALUE is '1': expected open or token"),
    (["a/b", "1"], "unknown setting 'a/b'"),
  ])
  func `reject an invalid command line before any request`(arguments: [String], message: String) {
    let transcript = Transcript()
    let all = ["settings"] + arguments + ["--api", "127.0.0.1:1"]
    #expect(tool.run(all, console: transcript.console()) == 64)
    #expect(transcript.errors.contains(message), "\(transcript.errors)")
  }
}
