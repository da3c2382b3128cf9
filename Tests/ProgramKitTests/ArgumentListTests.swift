import ProgramKit
import Testing

@Suite struct ArgumentListTests {
  private static let options: [Option] = [
    .value("dir", letter: "d", "DIR", "where"), .flag("detach", "go away"),
    .value("exec", "PROGRAM", "the rest"), .output, .help,
    .value("name", "TEXT", "repeatable"),
  ]

  private func parse(
    _ arguments: String..., positionalMax: Int = 1
  ) throws -> ArgumentList {
    try ArgumentList(
      arguments, options: Self.options, positionalMax: positionalMax, remainder: "exec")
  }

  private func errorMessage(_ arguments: String...) -> String {
    do {
      _ = try ArgumentList(
        arguments, options: Self.options, positionalMax: 1, remainder: "exec")
      return ""
    } catch {
      return "\(error)"
    }
  }

  @Test func `accept options, flags and arguments in any order`() throws {
    for list in [
      try parse("4", "--dir", "x", "--detach"), try parse("--dir=x", "--detach", "4"),
      try parse("--detach", "-d", "x", "4"),
    ] {
      #expect(list.positional == ["4"])
      #expect(list.value("dir") == "x")
      #expect(list.has("detach"))
      #expect(!list.wantsJSON)
    }
  }

  @Test func `keep every value of an option and let the last one win`() throws {
    let list = try parse("--name", "a", "--name=b", "--name", "")
    #expect(list.values("name") == ["a", "b", ""])
    #expect(list.value("name")?.isEmpty == true)
  }

  @Test func `end at an option that consumes the remaining arguments`() throws {
    let list = try parse("--detach", "--exec", "sh", "-c", "echo", "--help", "--exec")
    #expect(list.rest == ["sh", "-c", "echo", "--help", "--exec"])
    #expect(try parse("--", "--dir").rest == ["--dir"])
  }

  @Test func `accept a value that looks like an option`() throws {
    #expect(try parse("--name", "--dir").value("name") == "--dir")
    #expect(try parse("-").positional == ["-"])
    #expect(try parse("- buy milk").positional == ["- buy milk"])
    let list = try ArgumentList(["--", "--dir"], options: Self.options, positionalMax: 1)
    #expect(list.positional == ["--dir"])
  }

  @Test func `accept a choice attached to its short option, and negative numbers`() throws {
    #expect(try parse("-ojson").wantsJSON && parse("-o=json").wantsJSON)
    #expect(try parse("-5").positional == ["-5"])
    #expect(errorMessage("-detach") == "unknown option -detach (did you mean --detach?)")
  }

  @Test func `are rejected with a reason`() {
    #expect(errorMessage("--dri", "x") == "unknown option --dri (did you mean --dir?)")
    #expect(errorMessage("--zzzzzz") == "unknown option --zzzzzz")
    #expect(errorMessage("-x") == "unknown option -x")
    #expect(errorMessage("--detach=1") == "--detach does not accept a value")
    #expect(errorMessage("--dir") == "--dir requires a value: -d, --dir DIR")
    #expect(errorMessage("a", "b") == "unexpected argument 'b'")
    #expect(errorMessage("-o", "yaml") == "--output is 'yaml': expected table or json")
  }

  @Test(arguments: ["", "x", "0", "65", "-1", "4.0", "99999999999999999999"])
  func `reject numbers out of range`(text: String) {
    #expect(throws: UsageError.self) { try ArgumentList.integer(text, "N", in: 1...64) }
  }

  @Test func `name a missing option or argument`() throws {
    let list = try parse()
    #expect(throws: UsageError("--dir is missing")) { try list.required("dir") }
    #expect(throws: UsageError("I is missing")) { try list.argument(0, "I") }
    #expect(try list.integer("name", in: 1...2, default: 7) == 7)
  }
}
