internal import JSONText
internal import ProgramKit

/// The panel of language detectors, which identify the language of a few words.
package enum LanguagePanel {
  /// Finds the detectors and the translations. If any is missing, reports it and returns `nil`.
  static func find(_ console: Console) -> DemoPanel? {
    let detectors = findDetectors(console)
    var translations = InstalledTranslations.system
    var texts = translations.read()
    if !texts.missing.isEmpty, let django = InstalledTranslations.django() {
      translations = django
      texts = django.read()
    }
    if !texts.missing.isEmpty { reportMissing(texts.missing, console) }
    guard let detectors, texts.missing.isEmpty else {
      console.error("or, without root, install the wheel swarmoracle-server with its extra [demo]")
      return nil
    }
    let fragments = texts.fragments
    return DemoPanel(
      programs: detectors.map(LanguageDemoProgram.init),
      kind: "language detectors", subject: "words", judge: "translations",
      source: translations.root
    ) { count, seed in fragments.choose(count, seed: seed).map(question) }
  }

  /// Returns all of Debian's detectors, or else enough of PyPI's.
  private static func findDetectors(_ console: Console) -> [LanguageIdentifier]? {
    let missing = LanguageIdentifier.debian.filter { !isAvailable($0) }
    if missing.isEmpty { return LanguageIdentifier.debian }
    // Not every detector has a wheel for every version of Python.
    let substitutes = LanguageIdentifier.pypi.filter(isAvailable)
    if substitutes.count >= DemoSettings.programsMin { return substitutes }
    for identifier in missing { console.error("not available: \(identifier.rawValue)") }
    DemoRequirements.printInstallCommand(packages(of: missing), console)
    return nil
  }

  /// Whether a detector replies to a probe.
  private static func isAvailable(_ identifier: LanguageIdentifier) -> Bool {
    // The cause does not matter: the user is shown the packages to install.
    (try? LineProgram(identifier.command).reply(to: "in which language is this")) != nil
  }

  /// The packages to install, each once.
  package static func packages(of identifiers: [LanguageIdentifier]) -> [String] {
    var packages: [String] = []
    for name in identifiers.flatMap(\.packages) where !packages.contains(name) {
      packages.append(name)
    }
    return packages
  }

  /// Prints how to reinstall translations that were excluded at package installation.
  private static func reportMissing(_ languages: [Language], _ console: Console) {
    let programs = InstalledTranslations.programs.joined(separator: " ")
    let codes = languages.map(\.code).joined(separator: " ")
    console.error(
      """
      The questions come from the translations of \(programs).
      \(InstalledTranslations.directory) has none for \(codes): images of containers leave them out.
      Install them, as root:
        apt-get update
        apt-get install -y --reinstall -o 'Dpkg::Options::=--path-include=\
      \(InstalledTranslations.directory)/*' \(programs)
      """)
  }

  private static func question(_ fragment: LanguageFragment) -> DemoQuestion {
    guard let question = LanguageQuestion(words: fragment.words) else {
      preconditionFailure("'\(fragment.words)' was chosen and cannot be asked about")
    }
    return DemoQuestion(
      subject: fragment.words, text: question.text, choices: Language.all.map(\.code),
      truth: fragment.language)
  }
}

/// A detector that runs as a long-lived process.
private struct LanguageDemoProgram: DemoProgram {
  let identifier: LanguageIdentifier

  var name: String { identifier.rawValue }
  var summary: String { "Detects the language of a text with \(name)" }

  func makeAnswerer() -> (JSONValue) throws -> ProgramAnswer {
    var program: LineProgram?
    return { question in
      guard let query = question["text"]?.string.flatMap(LanguageQuestion.init(text:)) else {
        throw WorkFailure("not a question about a language")
      }
      let process = try program ?? LineProgram(identifier.command)
      // A process that fails is restarted for the next question.
      program = nil
      let reply = try process.reply(to: query.words)
      program = process
      let choices = (question["choices"]?.array ?? []).compactMap(\.string)
      guard let language = LanguageIdentifier.language(in: reply, among: choices) else {
        throw WorkFailure("none of the choices is in the reply '\(reply)'")
      }
      return ProgramAnswer(
        value: language, reasoning: "\(name) replied ‘\(reply)’ to ‘\(query.words)’.")
    }
  }
}
