/// A language detector packaged by Debian.
///
/// Each runs in a wrapper script that reads one text per line and replies with the candidate
/// languages, best first. That way it starts only once, and a library crash is isolated.
package enum LanguageIdentifier: String, CaseIterable, Sendable {
  /// Compares character n-grams with profiles from Wikipedia.
  case langdetect
  /// The Compact Language Detector of Chromium.
  case cld2 = "CLD2"
  /// Compares the most frequent character n-grams, as LibreOffice does.
  case textCat = "TextCat"
  /// Picks the language whose spelling dictionary contains the most words, unless there is a tie.
  case aspell
  /// A Perl module that uses short words, prefixes and suffixes.
  case lingua = "Lingua::Identify"

  /// The Debian packages that provide it.
  package var packages: [String] {
    switch self {
    case .langdetect: ["python3-langdetect"]
    case .cld2: ["python3", "libcld2-0"]
    case .textCat: ["python3", "libexttextcat-2.0-0"]
    case .aspell: ["python3"] + Language.all.compactMap(\.dictionaryPackage)
    case .lingua: ["liblingua-identify-perl"]
    }
  }

  /// The wrapper's command line. It uses the system interpreters, because others in `PATH` may lack
  /// Debian's modules.
  package var command: [String] {
    let python = ["/usr/bin/python3", "-I", "-X", "utf8", "-c"]
    return switch self {
    case .langdetect: python + [LanguageScripts.langdetect] + Language.all.map(\.code)
    case .cld2: python + [LanguageScripts.cld2]
    case .textCat: python + [LanguageScripts.textCat]
    case .aspell:
      python + [LanguageScripts.aspell]
        + Language.all.filter { $0.dictionaryPackage != nil }.map(\.locale)
    case .lingua: ["/usr/bin/perl", "-CS", "-e", LanguageScripts.lingua]
    }
  }

  /// Returns the first language in a reply that is among the choices, if any.
  ///
  /// Detectors write languages as `pt`, `pt_BR` or `pt--utf8`, and Norwegian as `nb` or `nn`.
  package static func language(in reply: String, among choices: [String]) -> String? {
    for name in reply.split(separator: " ") {
      let code = name.prefix { $0 != "-" && $0 != "_" }
      let language = code == "nb" || code == "nn" ? "no" : String(code)
      if choices.contains(language) { return language }
    }
    return nil
  }
}
