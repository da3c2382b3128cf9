internal import Platform
package import Configuration
internal import Glibc
internal import HTTPClient
package import ProgramKit
internal import Reactor

/// The command-line interface: the table of subcommands, with their dispatch and help.
package struct Tool: Sendable {
  /// Runs one node until it is told to stop; returns the exit status.
  package typealias NodeProgram = @Sendable (NodeConfiguration) -> Int32

  /// The verbs in the order of the help.
  package let verbs: [Subcommand]

  /// Makes a tool of some verbs; those that tell of all verbs, themselves among them, are added.
  package init(verbs: [Subcommand]) {
    let described = verbs + [ManualPage.verb(for: []), Completion.verb(for: [])]
    self.verbs = verbs + [ManualPage.verb(for: described), Completion.verb(for: described)]
  }

  /// Runs the program and returns its exit status.
  package func run(_ arguments: [String], console: Console) -> Int32 {
    signal(SIGPIPE, SIG_IGN)
    Descriptors.fillStandardStreams()
    // Other bytes were replaced when the arguments were read: they would name another file.
    if let broken = arguments.first(where: { $0.unicodeScalars.contains("\u{FFFD}") }) {
      console.error(
        "\(ThisProgram.name): '\(broken)' is not valid UTF-8; rename the file, or set the "
          + "terminal to UTF-8"
      )
      return ExitStatus.usage
    }
    guard let first = arguments.first else { return show(HelpText.overview(verbs), console) }
    if first == "--help" || first == "-h" || first == "help" {
      return help(Array(arguments.dropFirst()), console)
    }
    if first == "--version" { return run(["version"], console: console) }
    guard let (verb, rest) = find(arguments) else { return unknown(arguments, console) }
    let options = rest.prefix { $0 != "--" && $0 != verb.remainder.map { "--\($0)" } }
    if options.contains("--help") || options.contains("-h") {
      return show(HelpText.page(verb), console)
    }
    do {
      let list = try ArgumentList(
        rest, options: verb.allOptions, positionalMax: verb.positionalMax,
        remainder: verb.remainder)
      let status = try verb.run(list, list.has("no-color") ? console.withoutColor : console)
      try console.checkWritten()
      return status
    } catch let error as OutputError where error.isClosedPipe {
      return ExitStatus.failure
    } catch let error as UsageError {
      console.error("\(ThisProgram.name) \(verb.name): \(error)")
      console.error("try: \(ThisProgram.name) \(verb.name) --help")
      return ExitStatus.usage
    } catch {
      console.error("\(ThisProgram.name) \(verb.name): \(error)")
      if let hint = hint(for: error, verb, Array(options)) { console.error(hint) }
      return ExitStatus.failure
    }
  }

  /// What helps when nodes want a token that was not given, or have a CA that is not trusted.
  private func hint(for error: any Error, _ verb: Subcommand, _ arguments: [String]) -> String? {
    func lacks(_ option: String) -> Bool {
      verb.options.contains { $0.name == option }
        && !arguments.contains { $0.hasPrefix("--\(option)") }
    }
    if (error as? APIRefusal)?.status == 401, lacks("token-file"),
      Environment.value("SWARMORACLE_TOKEN") == nil
    {
      return "this command requires a token: pass --token-file FILE or set SWARMORACLE_TOKEN"
    }
    if (error as? HTTPClientError)?.reason == .tls, lacks("ca-file") {
      return "for nodes with a private CA, pass --ca-file FILE or set SSL_CERT_FILE"
    }
    return nil
  }

  private func help(_ words: [String], _ console: Console) -> Int32 {
    if words.isEmpty { return show(HelpText.overview(verbs), console) }
    if let (verb, _) = find(words) { return show(HelpText.page(verb), console) }
    return family(words[0], console) ?? unknown(words, console)
  }

  private func show(_ text: String, _ console: Console) -> Int32 {
    console.write(text)
    do throws(OutputError) {
      try console.checkWritten()
      return ExitStatus.success
    } catch {
      if !error.isClosedPipe { console.error("\(ThisProgram.name): \(error)") }
      return ExitStatus.failure
    }
  }

  /// The verb that the first words name, and the arguments behind them.
  private func find(_ arguments: [String]) -> (Subcommand, [String])? {
    for count in [2, 1] where arguments.count >= count {
      let name = arguments[..<count].joined(separator: " ")
      if let verb = verbs.first(where: { $0.name == name }) {
        return (verb, Array(arguments.dropFirst(count)))
      }
    }
    return nil
  }

  /// Shows the verbs that start with `word`, such as all of `cluster`; `nil` when there are none.
  private func family(_ word: String, _ console: Console) -> Int32? {
    let members = verbs.filter { $0.name.hasPrefix("\(word) ") }
    return members.isEmpty ? nil : show(HelpText.overview(members), console)
  }

  private func unknown(_ arguments: [String], _ console: Console) -> Int32 {
    let word = arguments[0]
    let isAlone = arguments.count == 1 || arguments[1] == "--help" || arguments[1] == "-h"
    if isAlone, let status = family(word, console) { return status }
    let isFamily = verbs.contains { $0.name.hasPrefix("\(word) ") }
    let written = isFamily ? arguments.prefix(2).joined(separator: " ") : word
    let suggestion = CommandSuggestion.text(
      for: isFamily ? arguments[1] : word, family: isFamily ? word : nil, among: verbs)
    console.error("\(ThisProgram.name): unknown command '\(written)'\(suggestion)")
    console.error("try: \(ThisProgram.name) \(isFamily ? "\(word) " : "")--help")
    return ExitStatus.usage
  }
}
