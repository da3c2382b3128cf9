import CommandLineTool
import ProgramKit
import Testing

/// SplitMix64: the tests' own source of numbers, one sequence per seed.
private struct SplitMix: RandomNumberGenerator {
  var state: UInt64

  mutating func next() -> UInt64 {
    state &+= 0x9E37_79B9_7F4A_7C15
    var word = (state ^ state >> 30) &* 0xBF58_476D_1CE4_E5B9
    word = (word ^ word >> 27) &* 0x94D0_49BB_1331_11EB
    return word ^ word >> 31
  }

  /// Words of letters and of whatever has a meaning for some formatter or shell.
  mutating func words(_ range: ClosedRange<Int>) -> String {
    let characters = Array("abcXYZ019\\\\\\...'''\"\"`--^~$%&*()[]{}<>|#@!?:;,/+=_…‘’é→")
    let words = (0..<Int.random(in: range, using: &self)).map { _ in
      String(
        (0...Int.random(in: 0...8, using: &self)).map { _ in
          characters.randomElement(using: &self) ?? "x"
        })
    }
    return words.joined(separator: " ")
  }
}

@Suite struct `The manual page` {
  /// What a terminal of 80 columns shows, or what the formatter complains about.
  private func formatted(_ source: String, complaints: Bool = false) throws -> String {
    let format = "groff -man -ww -Tutf8 -P-cbou -rLL=78n"
    let program = ["sh", "-c", complaints ? "\(format) 2>&1 >/dev/null" : format]
    var limits = ProgramLimits()
    limits.outputBytesMax = 4_000_000
    var result = Result<[UInt8], ProgramFault>.failure(.malformed("no result"))
    ProgramPool(program: program, limits: limits, concurrency: 1)
      .run([Array(source.utf8)]) { _, outcome in result = outcome }
    return String(decoding: try result.get(), as: UTF8.self)
  }

  /// The text with one blank between words, and ellipses as terminals of all locales have them.
  private func words(_ text: some StringProtocol) -> String {
    text.split(whereSeparator: \.isWhitespace).joined(separator: " ").replacing("…", with: "...")
  }

  private func verb(
    _ name: String, usage: String = "", details: String, options: [Option] = [],
    example: Subcommand.Example
  ) -> Subcommand {
    Subcommand(
      name, group: .check, summary: "Try it", usage: usage, details: details, options: options,
      examples: [example]
    ) { _, _ in 0 }
  }

  @Test func `tells of every command, and formatters have nothing to say`() throws {
    let tool = Tool.standard { _ in 0 }
    let source = tool.transcript("manual").output
    #expect(try formatted(source, complaints: true) == "")
    let page = words(try formatted(source))
    for verb in tool.verbs {
      #expect(page.contains(" \(verb.name) "), "\(verb.name)")
      #expect(page.contains(words(verb.details)), "\(verb.name)")
      for option in verb.options {
        #expect(page.contains(words("\(option.label) \(option.summary)")), "\(option.label)")
      }
      for example in verb.examples { #expect(page.contains("# \(words(example.note)) ")) }
    }
  }

  @Test func `looks like a page`() throws {
    let weigh = verb(
      "weigh", usage: "[THING]",
      details: """
        A backslash is \\n, and a path may be
        .hidden. It doesn't matter.

          left    right
        Exit status 1 when it falls.
        """,
      options: [
        .value("on", letter: "o", "SCALES", "use other SCALES"), .flag("dry-run", "weigh nothing"),
      ],
      example: Subcommand.Example(
        "weigh 'a ton of feathers' --on /var/lib/scales/of/the/town --dry-run --no-color",
        "all of it"))
    let page = try formatted(Tool(verbs: [weigh]).transcript("manual").output)
    let start = try #require(page.firstRange(of: "DIAGNOSTICS AND VERIFICATION"))
    let end = try #require(page.firstRange(of: "REFERENCE"))
    #expect(
      page[start.lowerBound..<end.lowerBound] == """
        DIAGNOSTICS AND VERIFICATION
           weigh [THING] [OPTIONS]
               Try it.

               A backslash is \\n, and a path may be .hidden. It doesn't matter.

                 left    right
               Exit status 1 when it falls.

               -o, --on SCALES
                      use other SCALES

               --dry-run
                      weigh nothing

               # all of it
               swarmoracle weigh 'a ton of feathers' \\
                   --on /var/lib/scales/of/the/town --dry-run --no-color


        """)
  }

  @Test(arguments: 1...5 as ClosedRange<UInt64>)
  func `shows text as it was written`(seed: UInt64) throws {
    var random = SplitMix(state: seed)
    let verbs = (0..<50).map { place in
      let lines = (0..<4).map { _ in random.words(1...9) }
      return verb(
        "verb\(place)", usage: random.words(1...3), details: lines.joined(separator: "\n"),
        options: [.value("name", "VALUE", random.words(1...9))],
        example: Subcommand.Example(random.words(1...3), random.words(1...5)))
    }
    let source = Tool(verbs: verbs).transcript("manual").output
    #expect(try formatted(source, complaints: true) == "")
    let page = words(try formatted(source))
    for verb in verbs {
      let example = verb.examples[0]
      let expected =
        "\(verb.name) \(verb.usage) [OPTIONS] Try it. \(verb.details) --name VALUE "
        + "\(verb.options[0].summary) # \(example.note) swarmoracle \(example.arguments)"
      #expect(page.contains(words(expected)), "\(verb.name)")
    }
  }
}
