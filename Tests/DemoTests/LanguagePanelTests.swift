import Platform
import Configuration
import Demo
import ProgramKit
import Testing

struct LanguageQuestionTests {
  @Test(arguments: ["terlalu pendek untuk", "l’ensemble s'arrête", "đây là"])
  func `a question's words round-trip through its text`(words: String) throws {
    let question = try #require(LanguageQuestion(words: words))
    #expect(LanguageQuestion(text: question.text)?.words == words)
  }

  @Test(
    arguments: [
      "", "a\nb", "two  spaces", " a", "a ", "100 bytes", "‘a’ b",
      String(repeating: "x", count: 1_001),
    ])
  func `a question rejects anything but plain words`(words: String) {
    #expect(LanguageQuestion(words: words) == nil)
    #expect(LanguageQuestion(text: "In which language are the words ‘\(words)’?") == nil)
  }

  @Test(arguments: ["", "In which language are the words", "Who wrote ‘Hamlet’?"])
  func `unrelated questions do not parse`(text: String) {
    #expect(LanguageQuestion(text: text) == nil)
  }
}

struct LanguageIdentifierTests {
  private static let choices = Language.all.map(\.code)

  @Test(
    arguments: [
      // langdetect, CLD2, TextCat, aspell, Lingua::Identify
      ("no da", "no"), ("jw id un", "id"), ("gl--utf8  nb--utf8  da--utf8", "no"), ("pt_BR", "pt"),
      ("la sq es pt", "es"), ("zh-CN-utf8 sv--utf8", "sv"), ("nn", "no"),
      ("un un un", nil), ("UNKNOWN", nil), ("", nil), ("  ", nil), ("DE deu", nil),
    ] as [(String, String?)])
  func `the first language that is among the choices is selected`(reply: String, language: String?)
  {
    #expect(LanguageIdentifier.language(in: reply, among: Self.choices) == language)
  }

  @Test func `there are 18 languages, sorted by code`() {
    #expect(
      Self.choices.joined(separator: " ")
        == "ca cs da de en es fr hr id it nl no pl pt ro sv tr vi")
  }

  @Test func `the README's command installs exactly the packages that the demo needs`() throws {
    let list = #filePath.replacing("Tests/DemoTests/LanguagePanelTests.swift", with: "")
    let lines = String(
      decoding: try Files.readText(list + "configs/debian-packages.txt"), as: UTF8.self)
    let listed = lines.split(separator: "\n").map { $0.prefix { $0 != "#" }.split(separator: " ") }
      .filter { $0.contains("demo") }.map { String($0[0]) }
    let needed = LanguagePanel.packages(of: LanguageIdentifier.allCases)
    #expect(needed.count == Set(needed).count)
    #expect(Set(needed) == Set(listed))
  }

  /// Only the demo needs these programs, so they may not be installed.
  @Test(arguments: LanguageIdentifier.allCases)
  func `the output of an installed identifier is parsed`(identifier: LanguageIdentifier) throws {
    let program = try LineProgram(identifier.command)
    guard let reply = try? program.reply(to: "das ist ein kurzer satz mit wenigen wörtern") else {
      return
    }
    #expect(LanguageIdentifier.language(in: reply, among: Self.choices) == "de")
    let other = try program.reply(to: "kunne ikke åbne filen for at læse den")
    #expect(["da", "no"].contains(LanguageIdentifier.language(in: other, among: Self.choices)))
  }
}

struct LineProgramTests {
  @Test func `a program replies line by line and exits when released`() throws {
    var program: LineProgram? = try LineProgram(
      ["sh", "-c", #"while read -r line; do echo "$$ $line"; done"#])
    let first = try #require(try program?.reply(to: "one"))
    let parts = first.split(separator: " ")
    #expect(parts.last == "one")
    #expect(try program?.reply(to: "zwei ‘drei’") == "\(parts[0]) zwei ‘drei’")
    let number = try #require(Int32(parts[0]))
    #expect(ProcessIdentity(current: number) != nil)
    program = nil
    #expect(ProcessIdentity(current: number) == nil)
  }

  @Test(
    arguments: [
      ("read line", ProgramFault.malformed("it has exited")),
      ("read line; printf half", .malformed("it has exited")),
      (#"read line; printf 'a\nb\n'; read line"#, .malformed("it replied with several lines")),
      ("read line; head -c 5000 /dev/zero; read line", .tooMuchOutput(bytesMax: 4_096)),
    ])
  func `a reply that is not one bounded line is an error`(script: String, fault: ProgramFault)
    throws
  {
    let program = try LineProgram(["sh", "-c", script])
    #expect(throws: fault) { try program.reply(to: "text") }
  }

  @Test func `a missing program fails to start`() {
    #expect {
      _ = try LineProgram(["/nowhere/at-all"])
    } throws: { error in
      guard case .notStarted? = error as? ProgramFault else { return false }
      return true
    }
  }
}
